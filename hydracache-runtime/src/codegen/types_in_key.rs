//! The types of a generic call, as parts of its key.

#![allow(clippy::inline_always, reason = "a hit computes the constant parts of its key at compile time")]

use std::any::{type_name, type_name_of_val};

use super::connection::connection_types::ConnectionType;
use crate::functions::descriptors::call_site::CallSite;
use crate::key::{KeyBuf, Through, id_of_type};

/// Writes a type parameter, as a segment.
#[inline(always)]
pub fn push_type<T: ?Sized>(key: &mut KeyBuf) {
    key.push_type(type_name::<T>(), id_of_type::<T>());
    if key.has_text() {
        record_connection(type_name::<T>(), key);
    }
}

/// Writes the type behind an `impl Trait`, as a mark. So an invalidation reaches all types, and also the
/// releases whose keys have none.
#[inline(always)]
pub fn push_type_of<T: ?Sized>(_: &T, key: &mut KeyBuf) {
    key.push_type_mark(type_name::<T>(), id_of_type::<T>());
}

/// Like [`push_type_of`], for bounds such as `AsRef<str>`, to which all strings look alike. The types of
/// strings get no mark, so they share their entries.
#[inline(always)]
pub fn push_type_of_text<T: ?Sized>(value: &T, key: &mut KeyBuf) {
    let name = type_name::<T>();
    let name = name.strip_prefix("&&").or_else(|| name.strip_prefix('&')).unwrap_or(name);
    let is_text = name == "str"
        || name == type_name::<String>()
        || name == type_name::<std::borrow::Cow<'_, str>>()
        || name == type_name::<std::sync::Arc<str>>();
    if !is_text {
        push_type_of(value, key);
    }
}

/// Writes the type of `Self` as a mark, in a method whose `impl` block may be generic. A method of only one
/// type needs no mark. `closure` is any closure in the method.
#[inline(always)]
pub fn push_self<T: ?Sized>(site: &CallSite, closure: impl Fn(), key: &mut KeyBuf) {
    if site.has_only_receiver(type_name::<T>()) {
        return;
    }
    // In a trait, the path of the closure begins like `<A as Size<u8>>::`. Nothing else shows the parameters
    // of the trait.
    let path = type_name_of_val(&closure);
    let in_trait = if path.starts_with('<') { path.rsplit_once(">::") } else { None };
    let name = match in_trait {
        Some((type_and_trait, _)) => type_and_trait,
        None => type_name::<T>(),
    };
    key.push_type_mark(name, id_of_type::<T>());
    if key.has_text() {
        record_connection(name, key);
    }
}

/// Notes in the key that one of its types is a transaction or a connection. See [`Through`] for what follows.
fn record_connection(name: &'static str, key: &mut KeyBuf) {
    match ConnectionType::of(name) {
        ConnectionType::Transaction | ConnectionType::AroundTransaction | ConnectionType::Restricted => {
            key.through = Through::Transaction(name);
        }
        // A type parameter behind `&mut` is asked, and has entries of its own.
        ConnectionType::Single if !name.starts_with('&') => {}
        // The guard keeps a transaction that an earlier type of the key has noted.
        ConnectionType::PoolOrTransaction | ConnectionType::Single if key.through == Through::Pool => {
            key.through = Through::Connection;
        }
        _ => {}
    }
}
