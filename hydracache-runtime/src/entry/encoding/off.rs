//! Without the `sharing` feature no value becomes bytes, so no deserializer is compiled for its type.

#![allow(clippy::extra_unused_type_parameters, clippy::unused_self, reason = "the feature needs them")]

use crate::entry::type_info::TypeInfo;

#[derive(Clone, Copy)]
pub(super) struct Decoding;

impl Decoding {
    pub(super) const NONE: Self = Self;

    pub(super) const fn of<T, const IN_ARC: bool>() -> Self {
        Self
    }

    pub(super) const fn with_partial_eq<T>(self) -> Self {
        self
    }

    pub(super) const fn with_debug<T>(self) -> Self {
        self
    }

    #[inline]
    pub(super) fn learn(self, _: &TypeInfo) {}
}
