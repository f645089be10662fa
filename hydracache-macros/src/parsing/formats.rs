//! Calls of `format!` and its kin in the expressions of an attribute.

use syn::ext::IdentExt;
use syn::punctuated::Punctuated;
use syn::visit::Visit;
use syn::{Expr, ExprLit, Lit, Macro, Token};

use super::values::{captured, ungrouped};
use crate::diagnostics::spelled;

/// Whether a macro writes values into a text. Those of other crates count too, such as `format_compact!`.
pub(crate) fn is_format(call: &Macro) -> bool {
    let name = call.path.segments.last().map_or_default(|last| last.ident.to_string());
    name.contains("format") || name == "write" || name == "writeln"
}

/// The arguments of a macro that takes expressions, as `format!` and `vec!` do.
pub(crate) struct Arguments {
    pub(crate) values: Vec<Value>,
}

/// One argument of a macro.
pub(crate) struct Value {
    /// As in `name = expr`.
    name: Option<String>,
    pub(crate) expr: Expr,
}

impl Arguments {
    pub(crate) fn of(call: &Macro) -> Option<Self> {
        let all = call.parse_body_with(Punctuated::<Expr, Token![,]>::parse_terminated).ok()?;
        Some(Self { values: all.into_iter().map(Value::of).collect() })
    }

    /// The position of the format string, and its text. One from `concat!` captures nothing.
    fn text(&self) -> Option<(usize, String)> {
        self.values.iter().enumerate().find_map(|(at, value)| match ungrouped(value.expr.clone()) {
            Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) => Some((at, text.value())),
            Expr::Macro(call) if call.mac.path.is_ident("concat") => Some((at, String::new())),
            _ => None,
        })
    }

    /// The variables that the format string takes from its surroundings.
    pub(crate) fn captured(&self) -> Vec<String> {
        let is_variable = |name: &String| {
            let is_position = name.chars().all(|letter| letter.is_ascii_digit());
            !is_position && self.values.iter().all(|value| value.name.as_ref() != Some(name))
        };
        let text = self.text().map_or_default(|(_, text)| text);
        captured(&text).into_iter().filter(is_variable).collect()
    }

    /// The different values in the text, as they are written.
    pub(crate) fn formatted(&self) -> Vec<String> {
        let after_text = self.values.iter().skip(self.text().map_or(1, |(at, _)| at + 1));
        let mut all = Vec::new();
        for value in after_text.map(|value| spelled(&value.expr)).chain(self.captured()) {
            if !all.contains(&value) {
                all.push(value);
            }
        }
        all
    }

    /// Whether a placeholder has options, as in `{size:.1}`.
    pub(crate) fn has_options(&self) -> bool {
        let text = self.text().map_or_default(|(_, text)| text);
        text.split('{')
            .skip(1)
            .any(|rest| rest.split_once('}').is_some_and(|(inside, _)| inside.contains(':')))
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

/// The first `format!` that joins several values.
pub(crate) fn first_with_several_values(expr: &Expr) -> Option<(Macro, Arguments)> {
    let mut search = Search(None);
    search.visit_expr(expr);
    search.0
}

struct Search(Option<(Macro, Arguments)>);

impl Visit<'_> for Search {
    fn visit_macro(&mut self, call: &Macro) {
        let Some(arguments) = Arguments::of(call) else { return };
        if is_format(call) && arguments.formatted().len() > 1 {
            self.0.get_or_insert((call.clone(), arguments));
            return;
        }
        for value in &arguments.values {
            self.visit_expr(&value.expr);
        }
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
            ("{ write!(text, \"{}{}\", a, b); text }", "a, b"),
            ("vec![a, b]", ""),
        ] {
            let found = first_with_several_values(&syn::parse_str(code).unwrap());
            assert_eq!(found.map_or_default(|(_, found)| found.formatted().join(", ")), values, "{code}");
        }
    }
}
