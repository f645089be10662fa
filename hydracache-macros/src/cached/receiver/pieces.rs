//! What a method can evaluate of the receiver of its block.

use quote::ToTokens;
use syn::{Expr, FnArg, Ident, Macro, Signature, parse_quote};

use super::parts::{base_of, children, format_call, is_covered, name_of, parts};
use crate::cached::recursion::calls_method;
use crate::diagnostics::{respanned, spelled};
use crate::parsing::target::is_type;
use crate::parsing::values::{captured, mentions, root};

/// The place where a key is computed.
pub(super) struct Method<'a> {
    signature: &'a Signature,
    /// The methods that the key must not call.
    forbidden: &'a [Ident],
}

impl<'a> Method<'a> {
    pub(super) fn new(signature: &'a Signature, receiver: &Expr, cached_methods: &'a [Ident]) -> Self {
        // Methods that compute the receiver together would call each other without end.
        let calls_it = |expr: &Expr| calls_method(expr.to_token_stream(), &signature.ident);
        let computes_it = calls_it(receiver) || parts(receiver, signature).iter().any(calls_it);
        Self { signature, forbidden: if computes_it { cached_methods } else { &[] } }
    }

    /// Whether an expression neither calls a forbidden method, nor uses an argument that only other methods
    /// have.
    pub(super) fn can_evaluate(&self, expr: &Expr) -> bool {
        root(expr).is_none_or(|name| self.knows(name))
            && !self.forbidden.iter().any(|method| calls_method(expr.to_token_stream(), method))
            && self.operands(expr).iter().all(|operand| self.can_evaluate(operand))
    }

    /// The largest pieces of an expression that the method can evaluate. `self.host.to_string()` may be a key
    /// where its part `self.host` is none.
    pub(super) fn usable_pieces(&self, expr: &Expr, of_key: &[Expr]) -> Vec<Expr> {
        if parts(expr, self.signature).is_empty() {
            return Vec::new();
        }
        // Outside of its place, the result has no type. So its source joins a key that lacks the result.
        if let Expr::MethodCall(call) = expr
            && call.method == "into"
        {
            if is_covered(expr, of_key, self.signature) {
                return Vec::new();
            }
            return self.usable_pieces(&call.receiver, of_key);
        }
        if self.can_evaluate(expr) {
            // Behind a `&`, a template would be plain text.
            return vec![if matches!(expr, Expr::Lit(_)) { expr.clone() } else { parse_quote!(&(#expr)) }];
        }
        let mut pieces = Vec::new();
        for operand in self.operands(expr) {
            if is_plain_format(expr) && self.can_evaluate(&operand) {
                // The operand may have only `Display`.
                pieces.push(parse_quote!(format!("{}", #operand)));
            } else {
                pieces.extend(self.usable_pieces(&operand, of_key));
            }
        }
        match expr {
            // The pieces may have only `Serialize`.
            Expr::Call(syn::ExprCall { func, .. }) if is_named(func, "Serialized") => {
                vec![parse_quote!(#func(&(#(#pieces,)*)))]
            }
            _ => pieces,
        }
    }

    fn knows(&self, name: &Ident) -> bool {
        let declares = |input: &FnArg| match input {
            FnArg::Typed(input) => mentions(&input.pat.to_token_stream(), &name.to_string()),
            FnArg::Receiver(_) => name == "self",
        };
        is_type(name) || self.signature.inputs.iter().any(declares)
    }

    /// The values from which an expression is computed, whether or not the result contains them in full.
    fn operands(&self, expr: &Expr) -> Vec<Expr> {
        match expr {
            _ if root(expr).is_some_and(|name| !self.knows(name)) => arguments_with_self(expr),
            // A cached method with the name of a conversion.
            Expr::MethodCall(call) if spelled(&call.receiver) == "self" => Vec::new(),
            Expr::Struct(value) => {
                value.fields.iter().map(|field| &field.expr).chain(base_of(expr)).cloned().collect()
            }
            Expr::Call(call) if is_named(&call.func, "IgnoreCase") => call.args.iter().cloned().collect(),
            Expr::Macro(call) => format_values(&call.mac),
            _ => children(expr, self.signature).unwrap_or_default(),
        }
    }
}

fn is_named(function: &Expr, name: &str) -> bool {
    name_of(function).is_some_and(|last| last == name)
}

/// Whether an expression is a `format!` whose placeholders have no options.
fn is_plain_format(expr: &Expr) -> bool {
    let Expr::Macro(call) = expr else { return false };
    let Some((text, _)) = format_call(&call.mac) else { return false };
    let has_options = |field: &str| field.split_once('}').is_some_and(|(inside, _)| inside.contains(':'));
    !text.value().split('{').skip(1).any(has_options)
}

/// The `&self.tenant` in a chain such as `user.scoped(&self.tenant).id`.
fn arguments_with_self(chain: &Expr) -> Vec<Expr> {
    match chain {
        Expr::Field(syn::ExprField { base: inner, .. }) | Expr::Cast(syn::ExprCast { expr: inner, .. }) => {
            arguments_with_self(inner)
        }
        Expr::MethodCall(call) => {
            let mut all = arguments_with_self(&call.receiver);
            for argument in call.args.iter().filter(|it| mentions(&it.to_token_stream(), "self")) {
                all.push(match argument {
                    Expr::Closure(closure) if closure.inputs.is_empty() && is_field(&closure.body) => {
                        (*closure.body).clone()
                    }
                    _ => argument.clone(),
                });
            }
            all
        }
        _ => Vec::new(),
    }
}

/// Whether an expression only reads a field. Any other fallback may panic or be slow, so no key runs it.
fn is_field(expr: &Expr) -> bool {
    match expr {
        Expr::MethodCall(call) => call.method == "clone" && is_field(&call.receiver),
        Expr::Reference(it) => is_field(&it.expr),
        Expr::Field(it) => is_field(&it.base),
        _ => matches!(expr, Expr::Path(_)),
    }
}

/// The arguments of a `format!`, and the variables that its text captures.
fn format_values(call: &Macro) -> Vec<Expr> {
    let Some((text, arguments)) = format_call(call) else { return Vec::new() };
    let (mut values, mut names) = (Vec::new(), captured(&text.value()));
    for argument in arguments {
        if let Expr::Assign(named) = argument {
            names.retain(|name| *name != spelled(&named.left));
            values.push(*named.right);
        } else {
            values.push(argument);
        }
    }
    for name in names {
        let tokens = respanned(name.parse().unwrap_or_default(), &|_| text.span());
        // A position, as in `{0}`, is no variable.
        values.extend(syn::parse2(tokens).map(Expr::Path));
    }
    values
}
