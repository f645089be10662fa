//! What an operation was about, for its error message.

use std::borrow::Cow;
use std::fmt;

/// The operation that failed, and the entity and key it was about.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Context {
    pub(crate) operation: Cow<'static, str>,
    pub(crate) entity: Option<Cow<'static, str>>,
    pub(crate) key: Option<String>,
}

impl Context {
    /// The context of an operation without an entity or key.
    pub(crate) fn of(operation: impl Into<Cow<'static, str>>) -> Self {
        Self { operation: operation.into(), entity: None, key: None }
    }

    /// The context of an operation on an entity type.
    pub(crate) fn of_entity(operation: &'static str, entity: impl Into<Cow<'static, str>>) -> Self {
        Self { entity: Some(entity.into()), ..Self::of(operation) }
    }
}

impl fmt::Display for Context {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` failed", self.operation)?;
        if let Some(entity) = &self.entity {
            write!(f, " for `{entity}`")?;
        }
        if let Some(key) = &self.key {
            write!(f, " (key `{}`)", hydracache_runtime::db_support::unescaped(key))?;
        }
        Ok(())
    }
}
