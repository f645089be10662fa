//! The keys of `memory_only` functions, whose arguments may be secrets and leave the process only as a
//! digest.
//!
//! A digest cannot be turned back into its key. So in a shared cache, the entry has the digest as a tag
//! ([`Reserved::Digest`]). Other processes get `name@version:` and that tag in place of the key.
//!
//! `memory_only` is also a setting, so two processes may disagree about it. Only the attribute proves that
//! all entries have their tags. Without it, a digest invalidates the whole function.

use super::definitions::is_memory_only_by_code;
use super::digest::digest;
use super::function::split;
use super::overrides::Overrides;
use super::reserved::Reserved;
use super::{type_arguments, without_version};

/// Whether the function with this escaped name is `memory_only`. `cache` is the id of an engine, or `None`
/// for any.
pub(crate) fn is_secret(cache: Option<u64>, function: &str) -> bool {
    is_memory_only_by_code(function) || Overrides::of(cache, function).memory_only
}

/// Whether a key or a prefix has arguments of a `memory_only` function.
pub(crate) fn has_secret(cache: Option<u64>, key: &str) -> bool {
    split(key).is_some_and(|(function, _, arguments)| !arguments.is_empty() && is_secret(cache, function))
}

/// The tag that stands for a key in all versions, zones and modules of its types. `None` unless the key has a
/// secret, or is concealed already.
pub(crate) fn tag_of(cache: Option<u64>, key: &str) -> Option<String> {
    if let Some((_, tag)) = split_concealed(key) {
        return Some(tag.to_owned());
    }
    if !has_secret(cache, key) {
        return None;
    }
    let key = without_version(key);
    let portable = type_arguments::portable(&key);
    Some([Reserved::Digest.text(), &digest(portable.as_deref().unwrap_or(&key))].concat())
}

/// The key as other processes get it. `None` if it has no secret.
pub(crate) fn concealed(cache: u64, key: &str) -> Option<String> {
    let tag = tag_of(Some(cache), key)?;
    Some(format!("{}:{tag}", split(key)?.1))
}

/// The namespace and the tag of a [`concealed`] key. `None` for others: a `%` in an argument is escaped.
pub(crate) fn split_concealed(key: &str) -> Option<(&str, &str)> {
    let (namespace, tag) = key.split_once(':')?;
    if Reserved::Digest.matches(tag) && split(namespace).is_some() { Some((namespace, tag)) } else { None }
}

/// Whether a digest invalidates only its own key of this function, in any of its texts.
pub(crate) fn has_exact_digests(key: &str) -> bool {
    split(key).is_some_and(|(function, ..)| is_memory_only_by_code(function))
}

/// Dependencies and markers have keys without their versions. This returns such a key with a version, if it
/// may have a secret. It may also be a key of the manual API that begins with the name of the function.
pub(crate) fn with_version(cache: u64, without: &str) -> Option<String> {
    let (function, arguments) = without.split_once(':')?;
    if is_secret(Some(cache), function) { Some(format!("{function}@0:{arguments}")) } else { None }
}
