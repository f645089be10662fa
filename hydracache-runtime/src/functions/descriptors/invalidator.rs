//! [`Invalidator`], the descriptor of `#[invalidates]` and `#[cache_put]`.

use std::fmt;

use crate::functions::source_location::source_location;

/// Describes one `#[invalidates]` or `#[cache_put]` attribute.
///
/// ```
/// use hydracache_runtime::Registry;
///
/// for writer in Registry::of_this_program().invalidators() {
///     println!("{writer} invalidates {}", writer.targets().join(", "));
/// }
/// ```
#[derive(Debug)]
pub struct Invalidator {
    facts: InvalidatorFacts,
}

/// The compile-time facts about a function, written by the attribute.
#[doc(hidden)]
#[derive(Debug, Clone, Copy)]
pub struct InvalidatorFacts {
    pub function: &'static str,
    pub puts: bool,
    pub targets: &'static [&'static str],
    pub tags: &'static [&'static str],
    pub at: &'static str,
    pub package: &'static str,
    pub module: &'static str,
    pub file: &'static str,
    pub line: u32,
}

inventory::collect!(Invalidator);

impl Invalidator {
    #[doc(hidden)]
    pub const fn new(facts: InvalidatorFacts) -> Self {
        Self { facts }
    }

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

    /// When it invalidates: `after_ok`, `always`, `before`, or `commit` (of a transaction).
    pub fn at(&self) -> &'static str {
        self.facts.at
    }

    source_location!("function", "attribute");
}

impl fmt::Display for Invalidator {
    /// Name and source location.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { facts: InvalidatorFacts { module, function, file, line, .. } } = self;
        write!(f, "`{module}::{function}` ({file}:{line})")
    }
}
