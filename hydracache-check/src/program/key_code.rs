//! What the code of a key shows in plain text, and what it only computes with.

use syn::punctuated::Punctuated;
use syn::visit::{self, Visit};
use syn::visit_mut::{self, VisitMut};
use syn::{Expr, ExprLit, Ident, Lit, Macro, Token};

use crate::source::{KEEP_TEXT, arguments_of, last_word, name_of_member, words};

const CHANGE_CASE: [&str; 4] = ["to_ascii_lowercase", "to_ascii_uppercase", "to_lowercase", "to_uppercase"];

#[derive(Default)]
pub(super) struct KeyCode {
    /// The placeholders, and the captures of a `format!` that no function can get.
    shown: Vec<Expr>,
    /// The captures of each `format!`.
    captured: Vec<Expr>,
    /// The variables with their fields: `salt` and `login.token` for `hmac(salt, login.token.expose())`.
    pub(super) paths: Vec<String>,
    /// The key passes something to a function. `(self.region, self.name)`, `tenant()` and `format!` do not.
    pub(super) is_computed: bool,
}

impl KeyCode {
    /// Reads a template such as `user:{id}:{digest(token)}`.
    pub(super) fn of_template(mut text: &str) -> Self {
        let mut key = Self::default();
        while let Some((_, rest)) = text.split_once('{') {
            // `{{` is text, except before the space or the line break that a printed block begins with.
            if let Some(after) = rest.strip_prefix('{')
                && !after.starts_with(char::is_whitespace)
            {
                text = after;
                continue;
            }
            // A placeholder may contain braces, so it ends at the first one up to which it parses.
            let placeholder = rest.match_indices('}').find_map(|(end, _)| Some((parse(&rest[..end])?, end)));
            let Some((expr, end)) = placeholder else {
                // What does not parse may hide a secret.
                key.is_computed |= !rest.starts_with('{');
                text = rest.trim_start_matches('{');
                continue;
            };
            key.visit_expr(&expr);
            if let Expr::Macro(call) = &expr {
                key.shown.extend(captures(&call.mac).iter().flatten().filter_map(|field| parse(field)));
            }
            key.shown.push(expr);
            text = &rest[end..];
        }
        if !key.is_computed {
            key.shown.append(&mut key.captured);
        }
        key
    }

    /// The variables in some code. `None` if it does not parse.
    pub(super) fn paths_in(code: &str) -> Option<Vec<String>> {
        let mut found = Self::default();
        found.visit_expr(&parse(code)?);
        Some(found.paths)
    }

    pub(super) fn shown_paths(&self) -> impl Iterator<Item = String> {
        self.shown.iter().filter_map(path_of)
    }

    /// Whether bound code is made only of constants, and of what the key shows.
    pub(super) fn makes_public(&self, code: &str) -> bool {
        parse(code).is_some_and(|expr| self.is_public(&expr))
    }

    fn is_public(&self, expr: &Expr) -> bool {
        match expr {
            _ if self.shown.contains(expr) => true,
            Expr::Lit(_) => true,
            Expr::Binary(both) => self.is_public(&both.left) && self.is_public(&both.right),
            Expr::Range(range) => range.start.iter().chain(&range.end).all(|end| self.is_public(end)),
            Expr::Index(item) => self.is_public(&item.expr) && self.is_public(&item.index),
            Expr::Cast(cast) => self.is_public(&cast.expr),
            Expr::Unary(unary) => self.is_public(&unary.expr),
            Expr::Try(tried) => self.is_public(&tried.expr),
            Expr::Await(future) => self.is_public(&future.base),
            Expr::Field(field) => self.is_public(&field.base),
            Expr::MethodCall(call) => call.args.is_empty() && self.is_public(&call.receiver),
            Expr::Call(call) => call.args.is_empty() && self.is_public(&call.func),
            Expr::Path(path) => words(&path.path).first().is_some_and(|name| self.is_constant(name)),
            _ => false,
        }
    }

    /// What the key is computed from is no constant, such as the task-local in `digest(TOKEN.get())`.
    fn is_constant(&self, name: &str) -> bool {
        let mut parts = self.paths.iter().flat_map(|path| path.split("::"));
        name.starts_with(char::is_uppercase) && !parts.any(|part| is_within(part, name))
    }

    /// Visits what a function gets, which the key does not show.
    fn in_call<'a>(&mut self, arguments: impl IntoIterator<Item = &'a Expr>) {
        for argument in arguments {
            self.is_computed = true;
            self.visit_expr(argument);
        }
    }
}

impl<'a> Visit<'a> for KeyCode {
    fn visit_expr(&mut self, expr: &'a Expr) {
        match (expr, path_of(expr)) {
            (_, Some(path)) => self.paths.push(path),
            (Expr::Call(call), _) => {
                self.visit_expr(&call.func);
                self.in_call(&call.args);
            }
            (Expr::MethodCall(_), _) => self.in_call(arguments_of(expr)),
            _ => visit::visit_expr(self, expr),
        }
    }

    fn visit_macro(&mut self, call: &'a Macro) {
        let Ok(mut arguments) = call.parse_body_with(Arguments::parse_terminated) else {
            self.is_computed = true;
            return;
        };
        arguments.iter_mut().for_each(|argument| Readable.visit_expr_mut(argument));
        let Some(fields) = captures(call) else { return self.in_call(&arguments) };
        self.captured.extend(fields.iter().filter_map(|field| parse(field)));
        self.paths.extend(fields.iter().filter_map(|field| field.split(':').next()).map(str::to_owned));
        arguments.iter().for_each(|argument| self.visit_expr(argument));
    }
}

type Arguments = Punctuated<Expr, Token![,]>;

/// What stands between the braces in the text of a `format!`. `None` for another macro.
fn captures(call: &Macro) -> Option<Vec<String>> {
    let text = match call.parse_body_with(Arguments::parse_terminated).ok()?.first()? {
        Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) if last_word(&call.path) == "format" => text.value(),
        _ => return None,
    };
    Some(text.split('{').skip(1).filter_map(|rest| Some(rest.split_once('}')?.0.to_owned())).collect())
}

/// Parses an expression, or the names of an argument that is a pattern.
fn parse(code: &str) -> Option<Expr> {
    // The line break ends a comment. A template has `r#type` without its prefix.
    let with_prefixes =
        |_| syn::parse_str(&code.split('.').map(raw_if_keyword).collect::<Vec<_>>().join("."));
    let mut expr = syn::parse_str(&format!("({code}\n)")).or_else(with_prefixes).ok()?;
    Readable.visit_expr_mut(&mut expr);
    Some(expr)
}

fn raw_if_keyword(word: &str) -> String {
    let raw = format!("r#{word}");
    let is_name = |text: &str| syn::parse_str::<Ident>(text).is_ok();
    if !is_name(word) && is_name(&raw) { raw } else { word.to_owned() }
}

/// Turns `&email.trim().to_lowercase()` into `email`. Such a key still shows its argument.
struct Readable;

impl VisitMut for Readable {
    fn visit_expr_mut(&mut self, expr: &mut Expr) {
        visit_mut::visit_expr_mut(self, expr);
        let keeps_text = |method| CHANGE_CASE.iter().chain(&KEEP_TEXT).any(|name| method == name);
        *expr = match &*expr {
            Expr::Reference(reference) => (*reference.expr).clone(),
            Expr::Paren(paren) => (*paren.expr).clone(),
            Expr::MethodCall(call) if call.args.is_empty() && keeps_text(&call.method) => {
                (*call.receiver).clone()
            }
            _ => return,
        };
    }
}

/// The text of a variable or a constant, with its fields.
fn path_of(expr: &Expr) -> Option<String> {
    match expr {
        Expr::Path(path) => Some(words(&path.path).join("::")),
        Expr::Field(field) => Some(format!("{}.{}", path_of(&field.base)?, name_of_member(&field.member))),
        _ => None,
    }
}

/// Whether `path` is `outer` or one of its fields.
pub(super) fn is_within(path: &str, outer: &str) -> bool {
    path.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}
