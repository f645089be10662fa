//! The value of a string expression, with a [`HOLE`] for each part that is known only at run time.

use std::path::Path;

use syn::punctuated::Punctuated;
use syn::{BinOp, Expr, Lit, Stmt, Token};

use super::scope::Scope;
use crate::source::{
    FunctionId, KEEP_TEXT, called_path, last_word, name_of, read_text, text_of_literal, ungrouped, words,
};
use crate::tokens::HOLE;

/// Constants can refer to each other in a cycle, in code that is not compiled.
const MAX_NESTED_CONSTANTS: usize = 8;

impl Scope<'_> {
    pub(super) fn text_of(&self, expr: &Expr) -> Option<String> {
        match without_conversions(expr) {
            Expr::Lit(syn::ExprLit { lit: Lit::Str(literal), .. }) => Some(text_of_literal(literal)),
            Expr::Path(path) => self.text_at(&words(&path.path)),
            Expr::Binary(sum) if matches!(sum.op, BinOp::Add(_)) => {
                Some(self.text_of(&sum.left)? + &self.text_or_hole(&sum.right))
            }
            Expr::MethodCall(call) => self.joined(call),
            choice @ (Expr::If(_) | Expr::Match(_)) => self.text_of_choice(choice),
            Expr::Macro(call) => match &*last_word(&call.mac.path) {
                "format" | "format_args" | "formatdoc" | "formatcp" => self.formatted(&arguments(&call.mac)),
                "concat" | "concatcp" | "indoc" => {
                    Some(arguments(&call.mac).iter().map(|part| self.text_or_hole(part)).collect())
                }
                "include_str" => {
                    let path = self.text_of(arguments(&call.mac).first()?)?;
                    // The path of a missing file or of a script stays, because `strings.rs` has rules for
                    // those.
                    is_sql_file(&path)
                        .then(|| self.sql_file(&path).filter(|text| !creates_table(text)).unwrap_or(path))
                }
                _ => None,
            },
            _ => None,
        }
    }

    /// The result of `join` or `concat` on an array that begins with a string.
    fn joined(&self, call: &syn::ExprMethodCall) -> Option<String> {
        let Expr::Array(parts) = &*call.receiver else { return None };
        let separator = match &*name_of(&call.method) {
            "join" => self.text_of(call.args.first()?)?,
            "concat" => String::new(),
            _ => return None,
        };
        self.text_of(parts.elems.first()?)?;
        Some(parts.elems.iter().map(|part| self.text_or_hole(part)).collect::<Vec<_>>().join(&separator))
    }

    fn text_or_hole(&self, expr: &Expr) -> String {
        self.text_of(expr).unwrap_or_else(|| HOLE.to_owned())
    }

    fn text_at(&self, path: &[String]) -> Option<String> {
        if let [name] = path
            && let Some(variable) = self.variables.iter().rfind(|variable| variable.name == *name)
        {
            return self.pick(&variable.variants).or(variable.text.as_ref()).cloned();
        }
        let (id, scope, value) = self.constant_at(path)?;
        let text = scope.text_of(value)?;
        self.index.inlined.borrow_mut().insert(id);
        Some(text)
    }

    /// The constant with this path, the scope of its value, and that value.
    pub(super) fn constant_at(&self, path: &[String]) -> Option<(FunctionId, Scope<'_>, &Expr)> {
        let [id] = self.functions_at(path, None)[..] else { return None };
        let constant = self.index.function(id);
        let (None, [Stmt::Expr(value, _)]) = (&constant.signature, &constant.body.stmts[..]) else {
            return None;
        };
        let scope = Scope { depth: self.depth + 1, ..Scope::new(self.index, constant) };
        (self.depth < MAX_NESTED_CONSTANTS).then_some((id, scope, value))
    }

    /// The result of `format!` with these arguments.
    pub(super) fn formatted(&self, arguments: &[Expr]) -> Option<String> {
        let (template, values) = arguments.split_first()?;
        let template = self.text_of(template)?;
        let mut positional = values.iter();
        let mut text = String::new();
        let mut rest = &*template;
        while let Some((before, inside)) = rest.split_once('{') {
            text.push_str(before);
            if let Some(after) = inside.strip_prefix('{') {
                text.push_str("{{");
                rest = after;
                continue;
            }
            let (placeholder, after) = inside.split_once('}')?;
            let value = match placeholder.split(':').next()? {
                "" => positional.next().and_then(|value| self.text_of(value)),
                name => self.text_of_placeholder(name, values),
            };
            text.push_str(value.as_deref().unwrap_or(HOLE));
            rest = after;
        }
        Some(text + rest)
    }

    fn text_of_placeholder(&self, name: &str, values: &[Expr]) -> Option<String> {
        if let Ok(position) = name.parse::<usize>() {
            return self.text_of(values.get(position)?);
        }
        for value in values {
            if let Expr::Assign(named) = value
                && matches!(&*named.left, Expr::Path(left) if left.path.is_ident(name))
            {
                return self.text_of(&named.right);
            }
        }
        self.text_at(&[name.to_owned()])
    }

    /// The queries in a file. `include_str!` starts at the Rust file's directory, and `query_file!` at its
    /// package.
    pub(super) fn sql_file(&self, path: &str) -> Option<String> {
        let relative = path.trim_prefix("{}/");
        let mut directories = self.index.source.files[self.function.file].path.ancestors().skip(1);
        let text = directories.find_map(|directory| read_text(&directory.join(relative)).ok())?;
        // A migration runs before anything is cached.
        Some(if relative.contains("migrations/") { String::new() } else { text })
    }
}

pub(super) fn creates_table(script: &str) -> bool {
    script.to_ascii_lowercase().contains("create table")
}

pub(super) fn is_sql_file(text: &str) -> bool {
    Path::new(text).extension().is_some_and(|extension| extension.eq_ignore_ascii_case("sql"))
        && !text.contains(' ')
}

pub(super) fn arguments(call: &syn::Macro) -> Vec<Expr> {
    call.parse_body_with(Punctuated::<Expr, Token![,]>::parse_terminated).into_iter().flatten().collect()
}

/// The expression inside references, and inside calls that keep its text.
pub(super) fn without_conversions(expr: &Expr) -> &Expr {
    let expr = ungrouped(expr);
    match expr {
        Expr::Reference(syn::ExprReference { expr: inner, .. }) => without_conversions(inner),
        Expr::MethodCall(call) if call.args.is_empty() && KEEP_TEXT.contains(&&*name_of(&call.method)) => {
            without_conversions(&call.receiver)
        }
        Expr::Call(call)
            if call.args.len() == 1
                && matches!(constructed_type(expr).as_deref(), Some("String" | "Tag" | "QueryBuilder")) =>
        {
            without_conversions(&call.args[0])
        }
        _ => expr,
    }
}

/// `String` for `String::from(..)` and `String::new()`.
pub(super) fn constructed_type(expr: &Expr) -> Option<String> {
    let mut path = words(called_path(expr)?);
    if matches!(&*path.pop()?, "new" | "from") { path.pop() } else { None }
}
