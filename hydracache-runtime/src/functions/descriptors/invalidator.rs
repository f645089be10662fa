//! [`Invalidator`], the descriptor of `#[invalidates]` and `#[cache_put]`.

use std::fmt;

use super::call_site::CallSite;
use super::declared_tag::{ComputedTag, DeclaredTag};
use crate::functions::source_location::source_location;
use crate::problem::{Finding, Problems};

/// Describes one `#[invalidates]` or `#[cache_put]` attribute.
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as registry; }
/// use hydracache::registry::Registry;
///
/// for writer in Registry::of_this_program().invalidators() {
///     println!("{writer} invalidates {}", writer.targets().join(", "));
/// }
/// ```
#[derive(Debug)]
pub struct Invalidator {
    pub(in crate::functions) facts: InvalidatorFacts,
    /// All descriptors point to the same check, so that a program without writes does not link it.
    pub(in crate::functions) check_tags: fn(&Problems, &[String], bool) -> Vec<Finding>,
}

/// The compile-time facts about a function, written by the attribute.
#[doc(hidden)]
#[derive(Debug, Clone, Copy)]
pub struct InvalidatorFacts {
    pub function: &'static str,
    pub puts: bool,
    pub targets: &'static [&'static str],
    /// One for each of the `targets`.
    pub resolved: &'static [Target],
    pub tags: &'static [&'static str],
    pub computed_tags: &'static [ComputedTag],
    pub at: &'static str,
    pub package: &'static str,
    pub module: &'static str,
    pub file: &'static str,
    pub line: u32,
}

/// What a target such as `get_user(id)` or `all(list_users)` refers to.
#[derive(Debug, Clone, Copy)]
pub enum Target {
    /// One entry of a function.
    Entry(Callee),
    /// All its entries.
    All(Callee),
}

/// The cached function of a [`Target`].
#[derive(Debug, Clone, Copy)]
pub enum Callee {
    /// A free function, which the compiler has resolved.
    Function(fn() -> Option<&'static CallSite>),
    /// A path that contains the type of a method, and the name of the method. A static cannot refer to the
    /// method itself, because its type may be `Self`, a type parameter, or have inferred arguments.
    Method(fn() -> &'static str, &'static str),
}

/// The fallback for a target that is not the handle of a `#[cached]` function.
pub trait NoSite {
    /// The inherent constant of a handle takes precedence.
    const SITE: Option<&'static CallSite> = None;
}

impl<T: ?Sized> NoSite for T {}

inventory::collect!(Invalidator);

impl Invalidator {
    /// The name of the function.
    pub fn function(&self) -> &'static str {
        self.facts.function
    }

    /// Whether it is a `#[cache_put]`, which stores the written value instead of invalidating.
    pub fn puts(&self) -> bool {
        self.facts.puts
    }

    /// The entries that it invalidates or stores, as they are written in the attribute.
    pub fn targets(&self) -> &'static [&'static str] {
        self.facts.targets
    }

    /// The tags that it invalidates, as they are written in the attribute.
    pub fn tags(&self) -> &'static [&'static str] {
        self.facts.tags
    }

    pub(in crate::functions) fn declared_tags(&self) -> Vec<DeclaredTag> {
        DeclaredTag::all(self.facts.tags, self.facts.computed_tags)
    }

    /// When it invalidates: `after_ok`, `always`, `before`, or `commit` (of a transaction).
    pub fn at(&self) -> &'static str {
        self.facts.at
    }

    source_location!("function", "attribute");
}

impl fmt::Display for Invalidator {
    /// Name and source location.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let InvalidatorFacts { module, function, file, line, .. } = &self.facts;
        write!(f, "`{module}::{function}` ({file}:{line})")
    }
}
