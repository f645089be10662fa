//! Whether the key of a method needs the `receiver` of its block.

mod parts;
mod pieces;

use quote::ToTokens;
use syn::{Expr, Ident, Signature};

use self::parts::{is_covered, parts};
use self::pieces::Method;
use crate::parsing::template;
use crate::parsing::values::mentions;

pub(super) fn uses_self(key: &Expr) -> bool {
    mentions(&key.to_token_stream(), "self") || template::has_self_placeholder(key)
}

/// What must join the key, so that two instances with different receivers never get the same one. `None` if
/// the key suffices. Such a key must stay as it is, because stored values and earlier releases use it.
pub(super) fn missing_from(
    key: &Expr,
    receiver: &Expr,
    signature: &Signature,
    cached_methods: &[Ident],
) -> Option<Expr> {
    if !uses_self(key) {
        return Some(receiver.clone());
    }
    let method = Method::new(signature, receiver, cached_methods);
    let of_key = parts(key, signature);
    let pieces = method.usable_pieces(receiver, &of_key);
    let usable = syn::parse_quote!((#(#pieces,)*));
    if is_covered(&usable, &of_key, signature) {
        None
    } else if method.can_evaluate(receiver) {
        Some(receiver.clone())
    } else {
        Some(usable)
    }
}

#[cfg(test)]
mod tests {
    use syn::parse_quote as expr;

    use super::*;
    use crate::diagnostics::spelled;

    #[test]
    fn only_the_whole_receiver_counts() {
        let signature = expr!(fn find(&self, id: u64, offset: i64, name: &str));
        let one: Expr = expr!(self.tenant);
        let two: Expr = expr!((&self.url, "{self.tenant}-x"));
        for (receiver, key, is_missing) in [
            (&one, expr!((id, &self.tenant)), false),
            (&one, expr!("{self.tenant}:{id}"), false),
            (&one, expr!(Key { tenant: Some(self.tenant.clone()), id }), false),
            (&one, expr!(format!("{}:{id}", self.tenant.as_str())), false),
            (&one, expr!(format!("user {}-{}", id, self.tenant)), false),
            (&one, expr!(format!("{:?}", self.tenant)), true),
            (&one, expr!(format!("{}/{offset}/{id}", self.tenant)), false),
            (&one, expr!(format!("{}-{offset}", self.tenant)), true),
            (&one, expr!(format!("{}:{name}", self.tenant)), true),
            (&one, expr!(format!("{}:{id}", self.tenant, id = name)), true),
            (&one, expr!(format!("{}{id}", self.tenant)), true),
            (&one, expr!(format!("{}0{id}", self.tenant)), true),
            (&one, expr!(format!("{:.4}", self.tenant)), true),
            (&one, expr!(IgnoreCase(&self.tenant)), true),
            (&one, expr!(self.tenant_name), true),
            (&one, expr!(self.tenant.region), true),
            (&one, expr!(shard(self.tenant)), true),
            (&one, expr!("self.tenant:{id}"), true),
            (&two, expr!((self.tenant, "{self.url}/{id}")), false),
            (&two, expr!((self.url, id)), true),
            (&expr!(self.find(1, 2, "")), expr!(self.login), false),
            (&expr!(Self::find(self)), expr!(self.login), false),
            (&expr!((self.tenant, self.find())), expr!(self.login), true),
            (&expr!((self.plan(), self.find())), expr!(self.login), false),
            (&expr!((self.region(), self.find())), expr!(self.login), true),
            (&expr!(("{self.find()}", self.region)), expr!(self.region), false),
            (&expr!(self.plan()), expr!(self.login), true),
            (&expr!(find(&self.token)), expr!(self.login), true),
            (&expr!(Scope { tenant: self.tenant, user }), expr!(self.login), true),
            (&expr!((self.tenant, str)), expr!(self.tenant), false),
            (&expr!((self.tenant, user)), expr!(self.tenant), false),
            (&expr!((self.tenant, name)), expr!(self.tenant), true),
            (&expr!((self.tenant, Kind::Admin)), expr!(self.tenant), false),
            (&expr!((self.tenant, SCHEMA)), expr!(self.tenant), true),
            (&expr!((self.tenant, Context::new())), expr!(self.tenant), true),
            (&expr!(Scope { tenant: self.tenant, ..Default::default() }), expr!(self.tenant), false),
            (&expr!(Scope { tenant: self.tenant, ..Scope::default() }), expr!(self.tenant), false),
            (&expr!(Scope { id, ..self.base }), expr!((self.base, id)), false),
            (&expr!(Scope { id, ..self.base }), expr!(self.base), true),
            (&expr!(Scope { id, ..self.base }), expr!(Scope { id, ..self.base }), false),
            (&expr!(Scope { id, ..self.base }), expr!((id, Scope { tenant: 0, ..self.base })), true),
            (&expr!(Own(self.name.into(), user)), expr!(Own(self.name.into(), 0)), false),
            (&expr!(user.unwrap_or_else(|| self.zone)), expr!(self.zone), false),
            (&expr!(user.unwrap_or_else(|| self.guest())), expr!(self.guest()), true),
            (&expr!(format!("{}:{user}", self.tenant)), expr!(self.tenant), false),
            (&expr!(format!("{0}:{user}", self.tenant, user = name)), expr!(self.tenant), true),
            (&expr!(format!("{self}:{user}")), expr!(self.tenant), true),
            (&expr!((self.tenant, IgnoreCase(user))), expr!(self.tenant), false),
            (&expr!(user.scoped(&self.tenant).id), expr!(self.tenant), false),
            (&expr!(user.scoped(&self.tenant).id), expr!(self.region), true),
        ] {
            let missing = missing_from(&key, receiver, &signature, &[expr!(find), expr!(plan)]);
            assert_eq!(missing.is_some(), is_missing, "{}", spelled(&key));
        }
    }
}
