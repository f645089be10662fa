//! Calls of `format!` and its kin in the expressions of an attribute.

use proc_macro2::Span;
use syn::ext::IdentExt;
use syn::punctuated::Punctuated;
use syn::spanned::Spanned;
use syn::visit::Visit;
use syn::{Expr, ExprLit, Lit, Macro, Token};

use super::values::{captured, ungrouped};
use crate::diagnostics::spelled;

/// The arguments of a macro with a format string.
pub(crate) struct Format {
    pub(crate) text: String,
    pub(crate) values: Vec<Value>,
}

/// An argument after the format string.
pub(crate) struct Value {
    /// As in `name = expr`.
    pub(crate) name: Option<String>,
    pub(crate) expr: Expr,
}

impl Format {
    /// `None` for another macro. Those of other crates count too, such as `format_compact!`.
    pub(crate) fn of(call: &Macro) -> Option<Self> {
        if !call.path.segments.last()?.ident.to_string().contains("format") {
            return None;
        }
        let mut arguments = arguments_of(call)?.into_iter();
        let text = match ungrouped(arguments.next()?) {
            Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) => text.value(),
            // A string from `concat!` captures nothing.
            _ => String::new(),
        };
        Some(Self { text, values: arguments.map(Value::of).collect() })
    }

    /// The different values in the text, as they are written.
    fn spelled_values(&self) -> Vec<String> {
        let is_captured = |name: &String| {
            let is_position = name.chars().all(|letter| letter.is_ascii_digit());
            !is_position && self.values.iter().all(|value| value.name.as_ref() != Some(name))
        };
        let captured = captured(&self.text).into_iter().filter(is_captured);
        let mut all = Vec::new();
        for value in self.values.iter().map(|value| spelled(&value.expr)).chain(captured) {
            if !all.contains(&value) {
                all.push(value);
            }
        }
        all
    }
}

impl Value {
    fn of(argument: Expr) -> Self {
        if let Expr::Assign(named) = &argument
            && let Expr::Path(name) = &*named.left
        {
            let name = name.path.get_ident().map(|name| name.unraw().to_string());
            return Self { name, expr: (*named.right).clone() };
        }
        Self { name: None, expr: argument }
    }
}

/// The arguments of a macro that takes expressions, as `vec!` does.
pub(crate) fn arguments_of(call: &Macro) -> Option<Punctuated<Expr, Token![,]>> {
    call.parse_body_with(Punctuated::parse_terminated).ok()
}

/// The place and the values of the first `format!` that joins several values.
pub(crate) fn first_with_several_values(expr: &Expr) -> Option<(Span, Vec<String>)> {
    let mut search = Search(None);
    search.visit_expr(expr);
    search.0
}

struct Search(Option<(Span, Vec<String>)>);

impl Visit<'_> for Search {
    fn visit_macro(&mut self, call: &Macro) {
        let values = Format::of(call).map(|format| format.spelled_values()).unwrap_or_default();
        if values.len() > 1 {
            self.0.get_or_insert((call.path.span(), values));
        }
        arguments_of(call).iter().flatten().for_each(|argument| self.visit_expr(argument));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn several_values_are_found_at_any_depth() {
        for (code, values) in [
            ("format!(\"{a}{b}\")", "a, b"),
            ("digest(std::format!(\"{}-{n}\", a.id, n = b))", "a.id, b"),
            ("vec![format!(\"x{}\", format_args!(\"{a:b$}\"))]", "b, a"),
            ("format!(concat!(\"{}\", \"{}\"), a, b)", "a, b"),
            ("format!(\"item:{a:.1}\")", ""),
            ("format!(\"{0}/{0}/{{b}}\", a)", ""),
            ("vec![a, b]", ""),
        ] {
            let found = first_with_several_values(&syn::parse_str(code).unwrap());
            assert_eq!(found.map(|(_, found)| found.join(", ")).unwrap_or_default(), values, "{code}");
        }
    }
}
