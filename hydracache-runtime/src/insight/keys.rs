//! [`KeyNames`]: keys as people know them.
//!
//! The cache stores the result of `get_user(42)` under `users.get@0:user:42`. Its attribute says
//! `key = "user:{id}"`, so people look for `user:42`. That text is shown if no other function can have the
//! same one, otherwise the stored key is.

use std::collections::HashMap;
use std::sync::OnceLock;

use super::audience::{Audience, HIDDEN};
use crate::dependency::{Kind, Name};
use crate::engine::Scope;
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::tag_template::TagTemplate;
use crate::key::digest::head_of;
use crate::key::tag::implied;
use crate::key::{in_all_versions, stored};

/// Translates between stored and shown keys.
#[derive(Debug)]
pub(crate) struct KeyNames {
    functions: Vec<Function>,
    /// The index of each function, by its escaped namespace.
    by_namespace: HashMap<&'static str, usize>,
}

#[derive(Debug)]
struct Function {
    site: &'static CallSite,
    template: TagTemplate,
    /// Whether no other function can have the same keys. Computed when it is needed.
    is_unique: OnceLock<bool>,
}

impl KeyNames {
    pub(crate) fn new(functions: impl Iterator<Item = &'static CallSite>) -> Self {
        let function = |site: &'static CallSite| Function {
            site,
            template: TagTemplate::new(site.key_template()),
            is_unique: OnceLock::new(),
        };
        // Bulk functions share the entries of another function.
        let functions: Vec<_> = functions.filter(|site| !site.shares_entries()).map(function).collect();
        let by_namespace = functions
            .iter()
            .enumerate()
            .map(|(at, function)| (function.site.escaped_namespace(), at))
            .collect();
        Self { functions, by_namespace }
    }

    /// The function whose entries have this namespace.
    pub(crate) fn function(&self, namespace: &str) -> Option<&'static CallSite> {
        self.by_namespace.get(namespace).map(|&at| self.functions[at].site)
    }

    /// The function that stored this key.
    pub(crate) fn function_of_key(&self, stored: &str) -> Option<&'static CallSite> {
        self.function(stored.split_once(':')?.0)
    }

    /// A stored key as people know it: without the namespace of its function, if the rest is unambiguous.
    pub(crate) fn shown<'a>(&self, stored: &'a str) -> &'a str {
        let Some((namespace, key)) = stored.split_once(':') else { return stored };
        match self.by_namespace.get(namespace) {
            Some(&at) if !key.is_empty() && self.is_unique(at) => key,
            _ => stored,
        }
    }

    /// The stored keys that a string may refer to: the string itself, and that key of each function.
    pub(crate) fn meant(&self, text: &str) -> Vec<String> {
        let wanted = TagTemplate::exact(text);
        // The digest of a long key hides its other segments.
        let is_shortened = head_of(text).is_some();
        let fitting =
            self.functions.iter().filter(|function| is_shortened || function.template.meets(&wanted));
        let of_functions = fitting.map(|function| format!("{}{text}", function.site.prefix()));
        let keys = std::iter::once(text.to_owned()).chain(of_functions);
        keys.map(|key| stored::of(&key).into_owned()).collect()
    }

    /// A stored key, as this reader gets it.
    pub(crate) fn key_for(&self, audience: Audience, stored: &str) -> String {
        match (audience, self.function_of_key(stored)) {
            (Audience::Operator, _) => self.shown(stored).to_owned(),
            (Audience::Stranger, Some(site)) => {
                self.shown(&format!("{}{}", site.prefix(), site.key_template())).to_owned()
            }
            (Audience::Stranger, None) => HIDDEN.to_owned(),
        }
    }

    /// The name of the function with this namespace. Any other namespace is the start of a manual key.
    pub(crate) fn namespace_for(&self, audience: Audience, namespace: &str) -> String {
        match self.function(namespace) {
            Some(site) => site.name().to_owned(),
            None => audience.reveal(namespace),
        }
    }

    /// What an invalidation names, as this reader gets it.
    pub(crate) fn target_for(&self, audience: Audience, scope: Scope, target: &str) -> String {
        match scope {
            Scope::Tag => audience.tag(target),
            Scope::Namespace => self.namespace_for(audience, target),
            Scope::Key | Scope::Prefix => self.key_for(audience, target),
            Scope::Everything => String::new(),
        }
    }

    /// Says that a dependency was invalidated. Backticks mark code.
    pub(crate) fn because(&self, Name { kind, text }: &Name) -> String {
        let (first, rest) = text.split_once(':').unwrap_or((text, ""));
        let site = in_all_versions(first).find_map(|namespace| self.function(&namespace));
        let name = site.map_or(first, |site| site.function());
        let what = match (kind, site) {
            (Kind::Key | Kind::RewrittenKey, Some(site)) => format!("`{name}({})`", arguments(site, rest)),
            (Kind::Key | Kind::RewrittenKey, None) => format!("the key `{text}`"),
            (Kind::Tag, _) => match implied::entity_in(text) {
                Some(entity) => format!("a tag of the entity `{entity}`"),
                None => format!("the tag `{text}`"),
            },
            (Kind::Namespace, _) => format!("all of `{name}`"),
            (Kind::KeyPrefix, _) => format!("some key of `{name}`"),
            (Kind::TagPrefix, _) => format!("some tag `{text}:…`"),
            (Kind::Flush, _) => "a whole cache that it reads".to_owned(),
            (Kind::AnyTag, _) => "any tag".to_owned(),
            (Kind::Anything, _) => "something in a cache that it reads".to_owned(),
        };
        format!("{what} was invalidated")
    }

    /// Whether no other function can have the same keys as the one at this index.
    fn is_unique(&self, at: usize) -> bool {
        let function = &self.functions[at];
        *function.is_unique.get_or_init(|| {
            let others = self.functions.iter().enumerate().filter(|(other, _)| *other != at);
            // Other versions of the function have the same keys, and mean the same.
            let mut others = others.filter(|(_, other)| other.site.name() != function.site.name());
            !others.any(|(_, other)| other.template.meets(&function.template))
        })
    }
}

/// The segments of a key that its template does not fix: `42` for `user:42` and the template `user:{id}`.
fn arguments(site: &CallSite, key: &str) -> String {
    let mut template = site.key_template().split(':');
    let mut arguments = Vec::new();
    for segment in key.split(':') {
        let written = template.next();
        if written != Some(segment) {
            arguments.push(segment);
        }
    }
    arguments.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::functions::descriptors::call_site::Facts;

    fn site(name: &'static str, key: &'static str) -> &'static CallSite {
        Box::leak(Box::new(CallSite::new(Facts { name, key, ..Facts::of("test", "test") })))
    }

    #[test]
    fn keys_are_shown_as_the_attribute_spells_them_unless_two_functions_share_them() {
        let (user, order, invoice) =
            (site("users.get", "user:{id}"), site("orders.get", "{id}"), site("invoices.get", "{number}"));
        let names = KeyNames::new([user, order, invoice].into_iter());
        assert_eq!(names.shown("users.get@0:user:42"), "user:42");
        assert_eq!(names.shown("orders.get@0:7"), "orders.get@0:7", "an invoice can have the key 7 too");
        for raw in ["plain", "typed:7", "users.get@1:user:42", "users.get@0:"] {
            assert_eq!(names.shown(raw), raw);
        }
        assert_eq!(names.function_of_key("orders.get@0:7").map(CallSite::name), Some("orders.get"));
        assert_eq!(names.meant("user:42"), ["user:42", "users.get@0:user:42"]);
        assert_eq!(names.meant("7"), ["7", "orders.get@0:7", "invoices.get@0:7"]);
    }
}
