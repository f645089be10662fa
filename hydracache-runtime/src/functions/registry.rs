//! [`Registry`]: all annotated functions and types of the program.

use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::invalidator::Invalidator;
use crate::functions::entity::EntityDescriptor;
use crate::functions::runtime::Runtime;
use crate::functions::submitted;

/// Lists everything that is annotated in this program, including linked library crates. Nothing needs to be
/// called first.
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as registry; }
/// use hydracache::registry::Registry;
///
/// for function in Registry::of_this_program().functions() {
///     println!("{} in {}", function.name(), function.module());
/// }
/// ```
#[derive(Debug, Clone, Default)]
pub struct Registry(Option<Runtime>);

/// # List and call functions by name
impl Runtime {
    /// The registry of this program. [`Registry::load`] then uses this runtime.
    pub fn registry(&self) -> Registry {
        Registry(Some(self.clone()))
    }
}

impl Registry {
    /// The registry of this program. [`load`](Self::load) uses the runtime that is current when it is called.
    pub fn of_this_program() -> Self {
        Self(None)
    }

    /// All functions with `#[cached]`, sorted by name.
    pub fn functions(&self) -> impl ExactSizeIterator<Item = &'static CallSite> + use<> {
        submitted::functions().iter().copied()
    }

    /// The function with this name. If there are several versions, the lowest one.
    pub fn function(&self, name: &str) -> Option<&'static CallSite> {
        self.functions().find(|site| site.name() == name)
    }

    /// All types with `#[derive(HydraCacheEntity)]`, sorted by entity name.
    pub fn entities(&self) -> impl ExactSizeIterator<Item = &'static EntityDescriptor> + use<> {
        submitted::entities().into_iter()
    }

    /// All `#[invalidates]` and `#[cache_put]` attributes, sorted by source location.
    pub fn invalidators(&self) -> impl ExactSizeIterator<Item = &'static Invalidator> + use<> {
        submitted::invalidators().into_iter()
    }

    /// The runtime that loads use.
    pub(in crate::functions) fn runtime(&self) -> Runtime {
        self.0.clone().unwrap_or_else(Runtime::current)
    }
}
