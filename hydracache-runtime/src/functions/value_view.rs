//! Looks for an entity in a value whose type hides it.

use std::fmt::Debug;

use crate::audit::View;
use crate::entry::content::AnyValue;
use crate::entry::encoding::struct_names;
use crate::functions::entity::EntityDescriptor;

/// How a value shows its parts.
#[derive(Debug, Clone, Copy)]
pub enum ValueView {
    /// By `Debug`.
    Printed(fn(&AnyValue) -> &dyn Debug),
    /// By `Serialize`.
    Serialized(fn(&AnyValue) -> &dyn erased_serde::Serialize),
}

impl ValueView {
    /// The first of two answers of a probe. Only its code is compiled.
    pub const fn either(first: Option<Self>, second: Option<Self>) -> Option<Self> {
        if first.is_some() { first } else { second }
    }

    pub(super) fn parts_of(self, value: &AnyValue) -> Parts {
        match self {
            Self::Printed(printed) => Parts::Printed(View::printed(printed(value))),
            Self::Serialized(serialized) => Parts::Structs(struct_names(serialized(value))),
        }
    }
}

/// What one value has shown.
pub(super) enum Parts {
    /// `None` if the text is too large, or `Debug` has panicked.
    Printed(Option<View>),
    Structs(Vec<&'static str>),
}

impl Parts {
    pub(super) fn contain(&self, entity: &EntityDescriptor) -> bool {
        match self {
            Self::Printed(view) => {
                view.as_ref().is_some_and(|view| view.has_struct(entity.type_name(), entity.id_field()))
            }
            Self::Structs(names) => names.contains(&entity.type_name()),
        }
    }
}
