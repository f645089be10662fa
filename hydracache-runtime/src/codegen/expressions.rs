//! Small functions around the closures and expressions of an attribute.

use std::any::type_name;
use std::future::Future;

use crate::audit::Audit;
use crate::functions::auditing;
use crate::functions::descriptors::call_site::Facts;
use crate::functions::runtime::isolated::TestFlavor;
use crate::key::KeyBuf;
use crate::key::tag::{Reserved, Tag, unreliable};

/// The facts that every function has. `Here` is an item in the function, `V` the type of its values.
#[track_caller]
#[allow(clippy::too_many_arguments, reason = "named fields would cost each function more tokens")]
pub const fn facts<Here, V: ?Sized>(
    name: &'static str,
    function: &'static str,
    body: u64,
    terms: &'static [u8],
    key: &'static str,
    arguments: &'static [&'static str],
    package: &'static str,
    package_version: &'static str,
    module: &'static str,
) -> Facts {
    // A constant cannot call `type_name`, so the facts hold the functions.
    let path = type_name::<Here>;
    let value_type = Some(type_name::<V> as fn() -> _);
    Facts {
        name,
        function,
        body,
        terms,
        key,
        arguments,
        value_type,
        package_version,
        path,
        ..Facts::of(package, module)
    }
}

/// A tag, written like a key.
pub fn tag(write: impl FnOnce(&mut KeyBuf)) -> Tag {
    let mut text = begin_tag();
    write(&mut text);
    end_tag(&text)
}

/// The empty text of a tag.
#[inline]
pub fn begin_tag() -> KeyBuf {
    KeyBuf::for_tag()
}

/// The tag with this text. It is unknown if one of its placeholders is.
#[inline]
pub fn end_tag(text: &KeyBuf) -> Tag {
    // The first test spares most programs the search.
    let is_unknown = unreliable::exist() && text.as_str().contains(Reserved::Unknown.text());
    if is_unknown { unreliable::unknown() } else { Tag::written(text) }
}

/// Calls a closure with the value. The result may borrow from the value.
pub fn of_value<'a, V, R>(value: &'a V, closure: impl FnOnce(&'a V) -> R) -> R {
    closure(value)
}

/// Runs a test with `#[hydracache::test]`.
pub fn run_test<F: Future>(audit: Option<Audit>, flavor: TestFlavor, test: F) -> F::Output {
    auditing::in_test(audit, || flavor.run(test))
}

/// Calls a function body. The closure is called once, so the body may return what it captured.
pub fn run<T>(body: impl FnOnce() -> T) -> T {
    body()
}
