//! What an expression takes from its surroundings: variables, and methods of `self`.

use proc_macro2::{TokenStream, TokenTree};
use syn::ext::IdentExt;
use syn::parse::ParseStream;
use syn::visit::{self, Visit};
use syn::{
    Arm, Block, Expr, ExprCall, ExprClosure, ExprForLoop, ExprIf, ExprLet, ExprMethodCall, ExprPath,
    ExprWhile, Item, Local, Macro, Pat, PatIdent, Token,
};

use super::formats::{self, Arguments};
use super::fragments::is_punct;

/// The names that a closure reads and does not define, without `r#`. Fields and called functions do not
/// count.
pub(crate) fn free_variables(closure: &ExprClosure) -> Vec<String> {
    let mut reads = Reads { is_closure: true, ..Reads::default() };
    reads.visit_expr_closure(closure);
    reads.variables
}

/// The names that some expressions use and do not bind, without `r#`. A field, the label of a field and a
/// segment of a path are none of them.
#[derive(Debug, Default)]
pub(crate) struct Reads {
    variables: Vec<String>,
    /// Each is a function, unless a variable has its name.
    called: Vec<String>,
    methods_of_self: Vec<String>,
    /// The names that are bound at the place of the visit.
    bound: Vec<String>,
    /// A closure must capture all that it may read, so the string of any macro counts, as in `warn!("{id}")`.
    /// A key must not seem to read more than it does.
    is_closure: bool,
}

impl Reads {
    pub(crate) fn of<'a>(expressions: impl IntoIterator<Item = &'a Expr>) -> Self {
        let mut reads = Self::default();
        for expr in expressions {
            reads.visit_expr(expr);
        }
        reads
    }

    /// Whether a variable of this name, or `self`, would be read.
    pub(crate) fn has_variable(&self, name: &str) -> bool {
        self.variables.iter().chain(&self.called).any(|found| found == name)
    }

    /// Whether the name is used as a value. One that is only called may be a function.
    pub(crate) fn has_value(&self, name: &str) -> bool {
        self.variables.iter().any(|found| found == name)
    }

    /// Whether there is a `self.name(..)`, a `Type::name(self, ..)` or a `Self::name`.
    pub(crate) fn has_method(&self, name: &str) -> bool {
        self.methods_of_self.iter().any(|found| found == name)
    }

    fn read(&mut self, name: String) {
        if !self.bound.contains(&name) {
            self.variables.push(name);
        }
    }

    /// What `visit` binds ends with it.
    fn in_scope(&mut self, visit: impl FnOnce(&mut Self)) {
        let outside = self.bound.len();
        visit(self);
        self.bound.truncate(outside);
    }

    /// For a macro with a syntax of its own, such as `json!`.
    fn visit_tokens(&mut self, tokens: TokenStream) {
        let tokens: Vec<TokenTree> = tokens.into_iter().collect();
        for (at, token) in tokens.iter().enumerate() {
            match token {
                TokenTree::Group(group) => self.visit_tokens(group.stream()),
                TokenTree::Ident(name) if is_variable(&tokens[..at], &tokens[at + 1..]) => {
                    self.read(name.unraw().to_string());
                }
                _ => {}
            }
        }
    }
}

/// Whether a name between these tokens is neither a field, nor a label, nor a segment of a path.
fn is_variable(before: &[TokenTree], after: &[TokenTree]) -> bool {
    let has_two = |punct| matches!(before, [.., one, two] if is_punct(one, punct) && is_punct(two, punct));
    // Two dots are a range.
    let is_field = before.last().is_some_and(|dot| is_punct(dot, '.')) && !has_two('.');
    let precedes_colon = after.first().is_some_and(|colon| is_punct(colon, ':'));
    !is_field && !has_two(':') && !precedes_colon
}

fn name_of(path: &ExprPath) -> Option<String> {
    path.path.get_ident().filter(|_| path.qself.is_none()).map(|name| name.unraw().to_string())
}

/// The last name of a path such as `Type::name` or `<Type>::name`. The names of modules are in lower case.
fn associated_function(path: &ExprPath) -> Option<String> {
    let mut names = path.path.segments.iter().rev().map(|segment| segment.ident.unraw().to_string());
    let function = names.next()?;
    let is_of_type = path.qself.is_some() || names.next()?.starts_with(char::is_uppercase);
    is_of_type.then_some(function)
}

/// The tested value, the pattern and the guard of `matches!`.
fn parts_of_matches(input: ParseStream<'_>) -> syn::Result<(Expr, Pat, Option<Expr>)> {
    let tested = input.parse()?;
    input.parse::<Token![,]>()?;
    let pattern = Pat::parse_multi_with_leading_vert(input)?;
    let guard = input.parse::<Option<Token![if]>>()?.map(|_| input.parse()).transpose()?;
    input.parse::<Option<Token![,]>>()?;
    Ok((tested, pattern, guard))
}

/// Whether an expression is `self`, also as in `(&self)` or `self.clone()`.
fn is_self(expr: &Expr) -> bool {
    match expr {
        Expr::Path(path) => path.path.is_ident("self"),
        Expr::Group(inner) => is_self(&inner.expr),
        Expr::Paren(inner) => is_self(&inner.expr),
        Expr::Reference(inner) => is_self(&inner.expr),
        Expr::Unary(inner) => is_self(&inner.expr),
        Expr::MethodCall(call) => call.method == "clone" && is_self(&call.receiver),
        _ => false,
    }
}

impl Visit<'_> for Reads {
    fn visit_expr_path(&mut self, path: &ExprPath) {
        let segments = &path.path.segments;
        if let Some(name) = name_of(path) {
            self.read(name);
        } else if segments.len() == 2 && segments[0].ident == "Self" {
            self.methods_of_self.push(segments[1].ident.unraw().to_string());
        }
    }

    fn visit_expr_call(&mut self, call: &ExprCall) {
        let name = if let Expr::Path(path) = &*call.func { name_of(path) } else { None };
        match name {
            Some(name) if self.bound.contains(&name) => {}
            Some(name) => self.called.push(name),
            None => self.visit_expr(&call.func),
        }
        if let Expr::Path(path) = &*call.func
            && call.args.first().is_some_and(is_self)
        {
            self.methods_of_self.extend(associated_function(path));
        }
        call.args.iter().for_each(|argument| self.visit_expr(argument));
    }

    fn visit_expr_method_call(&mut self, call: &ExprMethodCall) {
        if is_self(&call.receiver) {
            self.methods_of_self.push(call.method.unraw().to_string());
        }
        visit::visit_expr_method_call(self, call);
    }

    fn visit_macro(&mut self, call: &Macro) {
        if call.path.is_ident("matches")
            && let Ok((tested, pattern, guard)) = call.parse_body_with(parts_of_matches)
        {
            self.visit_expr(&tested);
            return self.in_scope(|reads| {
                reads.visit_pat(&pattern);
                if let Some(guard) = &guard {
                    reads.visit_expr(guard);
                }
            });
        }
        let Some(arguments) = Arguments::of(call) else {
            if !self.is_closure {
                self.visit_tokens(call.tokens.clone());
            }
            return;
        };
        if formats::is_format(call) || (self.is_closure && !call.path.is_ident("vec")) {
            arguments.captured().into_iter().for_each(|name| self.read(name));
        }
        for value in &arguments.values {
            self.visit_expr(&value.expr);
        }
    }

    fn visit_pat_ident(&mut self, pattern: &PatIdent) {
        self.bound.push(pattern.ident.unraw().to_string());
        visit::visit_pat_ident(self, pattern);
    }

    // The value comes before its pattern, as in `let id = id + 1`.
    fn visit_local(&mut self, local: &Local) {
        local.init.iter().for_each(|value| self.visit_local_init(value));
        self.visit_pat(&local.pat);
    }

    fn visit_expr_let(&mut self, condition: &ExprLet) {
        self.visit_expr(&condition.expr);
        self.visit_pat(&condition.pat);
    }

    fn visit_expr_for_loop(&mut self, each: &ExprForLoop) {
        self.visit_expr(&each.expr);
        self.in_scope(|reads| {
            reads.visit_pat(&each.pat);
            reads.visit_block(&each.body);
        });
    }

    fn visit_expr_if(&mut self, choice: &ExprIf) {
        self.in_scope(|reads| {
            reads.visit_expr(&choice.cond);
            reads.visit_block(&choice.then_branch);
        });
        choice.else_branch.iter().for_each(|(_, other)| self.visit_expr(other));
    }

    fn visit_expr_while(&mut self, repeated: &ExprWhile) {
        self.in_scope(|reads| visit::visit_expr_while(reads, repeated));
    }

    fn visit_expr_closure(&mut self, closure: &ExprClosure) {
        self.in_scope(|reads| visit::visit_expr_closure(reads, closure));
    }

    fn visit_arm(&mut self, arm: &Arm) {
        self.in_scope(|reads| visit::visit_arm(reads, arm));
    }

    fn visit_block(&mut self, block: &Block) {
        self.in_scope(|reads| visit::visit_block(reads, block));
    }

    // An item sees no variable of its surroundings.
    fn visit_item(&mut self, _: &Item) {}
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_names_from_outside_are_free() {
        for (closure, is_free) in [
            ("|user| user.id", false),
            ("|user| id(user)", false),
            ("|ids| ids.map(|id| format!(\"{id}\"))", false),
            ("|user| format!(\"{id}\", id = user.id)", false),
            ("|user| user.id == id", true),
            ("|user| assert!(user.is_new, \"{id}\")", true),
            ("|user| vec![format!(\"{id}\")]", true),
            ("|ids| ids.map(|id| id + 1).chain([id])", true),
        ] {
            let free = free_variables(&syn::parse_str(closure).unwrap());
            assert_eq!(free.contains(&"id".to_owned()), is_free, "{closure}");
        }
    }

    #[test]
    fn a_name_is_read_only_where_it_means_the_variable() {
        let reads = |code: &str| Reads::of([&syn::parse_str(code).unwrap()]).has_variable("id");
        for code in [
            "r#id",
            "id(7)",
            "Row { id }",
            "{ let id = id + 1; id }",
            "({ let id = 1; id }, id)",
            "if let Some(id) = a { 1 } else { id }",
            "match id { id => id }",
            "format!(\"{a:id$}\")",
            "vec![id; 2]",
            "json!({ \"a\": 0..id })",
            "matches!(id, 1 | 2)",
            "matches!(a, Some(b) if b > id)",
        ] {
            assert!(reads(code), "{code}");
        }
        for code in [
            "self.id",
            "user.id()",
            "Row { id: 7 }",
            "id::MAX + ids::id",
            "{ let id = 1; id }",
            "{ fn f(id: u8) -> u8 { id } f(1) }",
            "if let Some(id) = a { id } else { 0 }",
            "match a { id => id }",
            "{ for id in a { b(id); } }",
            "\"{id}\".len()",
            "format!(\"{}\", \"{id}\")",
            "json!({ id: user.id, \"b\": id::MAX })",
            "matches!(a, Row { id })",
        ] {
            assert!(!reads(code), "{code}");
        }
    }

    #[test]
    fn only_a_call_on_self_is_its_method() {
        let calls = |code: &str| Reads::of([&syn::parse_str(code).unwrap()]).has_method("plan");
        let own = ["self.plan()", "self.clone().plan()", "Api::plan(self)", "format!(\"{}\", self.plan())"];
        assert_eq!(own.map(calls), [true; 4]);
        assert_eq!(["self.plan", "self.shop.plan()", "plans::plan(self)"].map(calls), [false; 3]);
    }
}
