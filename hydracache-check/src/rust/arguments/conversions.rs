//! The conversions after which a tag can still spell the value that the database gets.

use crate::model::bindings::{Conversion, Id, Type, Value};
use crate::model::id_types::is_lossless;

/// The program's own types may have any method with these names, so only `clone` counts for them.
pub(super) fn after_method(value: Value, method: &str) -> Option<Value> {
    match (method, &value.of_type) {
        ("clone" | "to_owned", _)
        | ("as_str" | "to_string", Type::Id(Id::Text))
        | ("as_slice" | "to_vec", Type::Id(Id::Bytes))
        | ("as_ref" | "as_deref", Type::Optional(_)) => Some(value),
        ("to_string", Type::Id(Id::Integer(_))) => value.converted(Type::Id(Id::Text), Conversion::Lossless),
        ("to_string", Type::Id(Id::Uuid)) => value.converted(Type::Id(Id::Text), Conversion::UuidToText),
        _ => None,
    }
}

pub(super) fn cast(value: Value, target: Type) -> Option<Value> {
    match (&value.of_type, &target) {
        (Type::Id(Id::Integer(Some(from))), Type::Id(Id::Integer(Some(to)))) => {
            let conversion = if is_lossless(from, to) { Conversion::Lossless } else { Conversion::Cast(to) };
            value.converted(target, conversion)
        }
        // In the macros of sqlx, `id as UserId` only replaces the check of the type.
        (own, _) if *own == target && !matches!(own, Type::Other) => {
            value.converted(target, Conversion::Lossless)
        }
        _ => None,
    }
}

/// For `i64::from(id)`.
pub(super) fn from(value: Value, target: &str) -> Option<Value> {
    let id = match value.of_type {
        // The result keeps no name for what came from an `Option`.
        Type::Id(Id::Integer(None)) => Id::integer(target)?.unnamed(),
        Type::Id(Id::Integer(Some(_))) => Id::integer(target)?,
        Type::Id(Id::Text) if target == "String" => Id::Text,
        _ => return None,
    };
    value.converted(Type::Id(id), Conversion::Lossless)
}
