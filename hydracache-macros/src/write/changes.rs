//! What the body of a write changes after the attribute has read it.
//!
//! Targets and values without `result` are evaluated before the body, which may consume the arguments.

use proc_macro2::{TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::ext::IdentExt;
use syn::visit::{self, Visit};
use syn::{BinOp, Block, Expr, FnArg, Ident, Local, Macro, Member, Pat, PatIdent, ReceiverKind, Type};

use crate::cached::signature::{Signature, bound_names};
use crate::diagnostics::spelled;
use crate::parsing::formats::Arguments;
use crate::parsing::values::{mentions, words_of};

/// What a function may change of its arguments.
#[derive(Default)]
pub(super) struct Changes {
    /// `self` and the arguments that are `mut` or `&mut`.
    arguments: Vec<String>,
    /// The parts of those that the body may change.
    places: Vec<Place>,
}

impl Changes {
    pub(super) fn of(signature: &Signature) -> Self {
        let mut changes = Self::default();
        for input in signature.item.sig.inputs.iter().filter(|it| mentions(&it.to_token_stream(), "mut")) {
            let (names, ty) = match input {
                FnArg::Receiver(receiver) => {
                    let ty = if let ReceiverKind::Typed(_, ty) = &receiver.kind { Some(&**ty) } else { None };
                    (vec![receiver.self_token.into()], ty)
                }
                FnArg::Typed(typed) => (bound_names(&typed.pat), Some(&*typed.ty)),
            };
            changes.arguments.extend(names.iter().map(name_of));
            // The body can move the reference out of an `Option<&mut User>`, and change it under any name.
            if ty.is_some_and(has_exclusive_reference) {
                changes.places.extend(names.iter().map(|name| Place(vec![name_of(name)])));
            }
        }
        changes.visit_block(&signature.item.block);
        changes.places.retain(|place| changes.arguments.iter().any(|name| place.is_in(name)));
        changes
    }

    /// The first argument in the `value` of a `#[cache_put]` that the body may change.
    pub(super) fn argument_in(&self, value: &Expr) -> Option<&str> {
        let tokens = value.to_token_stream();
        let text = spelled(value);
        // The tokens tell a name from a word in a string, and the text tells it from a field.
        self.arguments
            .iter()
            .find(|name| mentions(&tokens, name) && has_place(&text, name))
            .map(String::as_str)
    }

    /// Forgets the changes of one argument.
    pub(super) fn leave_out(&mut self, argument: &Ident) {
        self.places.retain(|place| !place.is_in(&name_of(argument)));
    }

    /// Whether the body may change something that these statements read.
    pub(super) fn affect(&self, statements: &TokenStream) -> bool {
        if self.places.is_empty() {
            return false;
        }
        let Ok(block) = syn::parse2::<Block>(quote!({ #statements })) else { return true };
        let mut read = ReadPlaces::default();
        read.visit_block(&block);
        self.places.iter().any(|changed| read.0.iter().any(|place| place.overlaps(changed)))
    }

    /// Adds the places that an expression assigns or borrows.
    fn add(&mut self, changed: &Expr) {
        if let Some(place) = Place::of(changed) {
            return self.places.push(place);
        }
        match changed {
            Expr::Tuple(tuple) => tuple.elems.iter().for_each(|one| self.add(one)),
            Expr::Array(array) => array.elems.iter().for_each(|one| self.add(one)),
            Expr::Struct(parts) => parts.fields.iter().for_each(|one| self.add(&one.expr)),
            Expr::Field(field) => self.add(&field.base),
            Expr::Index(element) => self.add(&element.expr),
            Expr::Paren(inner) => self.add(&inner.expr),
            Expr::Unary(inner) => self.add(&inner.expr),
            _ => {}
        }
    }

    /// For a macro with its own syntax, such as `select!`: visits each group that is an expression.
    fn visit_groups(&mut self, tokens: TokenStream) {
        for token in tokens {
            let TokenTree::Group(group) = token else { continue };
            match syn::parse2(group.to_token_stream()) {
                Ok(expr) => self.visit_expr(&expr),
                Err(_) => self.visit_groups(group.stream()),
            }
        }
    }
}

impl Visit<'_> for Changes {
    fn visit_expr(&mut self, expr: &Expr) {
        match expr {
            Expr::Assign(assign) => self.add(&assign.left),
            Expr::Binary(binary) if is_assignment(binary.op) => self.add(&binary.left),
            Expr::Reference(reference) if reference.mutability.is_some() => self.add(&reference.expr),
            Expr::MethodCall(call) if !only_reads(&call.method) => self.add(&call.receiver),
            _ => {}
        }
        visit::visit_expr(self, expr);
    }

    fn visit_macro(&mut self, call: &Macro) {
        let Some(Arguments { values }) = Arguments::of(call) else {
            return self.visit_groups(call.tokens.clone());
        };
        if let Some(first) = values.first()
            && (call.path.is_ident("write") || call.path.is_ident("writeln"))
        {
            self.add(&first.expr);
        }
        for value in &values {
            self.visit_expr(&value.expr);
        }
    }

    /// A `ref mut` is too rare to find out what it borrows.
    fn visit_pat_ident(&mut self, pattern: &PatIdent) {
        if pattern.by_ref.is_some() && pattern.mutability.is_some() {
            self.places.extend(self.arguments.iter().map(|name| Place(vec![name.clone()])));
        }
        visit::visit_pat_ident(self, pattern);
    }

    /// `let mut row = row`, which is also how `#[async_trait]` writes a `mut` argument.
    fn visit_local(&mut self, local: &Local) {
        if let (Pat::Ident(name), Some(init)) = (&local.pat, &local.init)
            && name.mutability.is_some()
            && as_written(&name.ident) == as_written(&init.expr)
        {
            self.arguments.push(name_of(&name.ident));
        }
        visit::visit_local(self, local);
    }
}

/// A variable and the fields after it, as in `order.customer.id`.
///
/// The fields of tuples are left out, because `Deref` makes `json.0.id` and `json.id` the same place.
struct Place(Vec<String>);

impl Place {
    fn of(expr: &Expr) -> Option<Self> {
        match expr {
            Expr::Path(path) => Some(Self(vec![name_of(path.path.get_ident()?)])),
            Expr::Group(inner) => Self::of(&inner.expr),
            Expr::Paren(inner) => Self::of(&inner.expr),
            Expr::Field(field) => {
                let mut place = Self::of(&field.base)?;
                if let Member::Named(name) = &field.member {
                    place.0.push(name_of(name));
                }
                Some(place)
            }
            _ => None,
        }
    }

    fn is_in(&self, variable: &str) -> bool {
        self.0[0] == variable
    }

    fn overlaps(&self, other: &Self) -> bool {
        self.0.starts_with(&other.0) || other.0.starts_with(&self.0)
    }
}

/// The places that some code reads.
#[derive(Default)]
struct ReadPlaces(Vec<Place>);

impl Visit<'_> for ReadPlaces {
    fn visit_expr(&mut self, expr: &Expr) {
        match Place::of(expr) {
            Some(place) => self.0.push(place),
            None => visit::visit_expr(self, expr),
        }
    }

    fn visit_macro(&mut self, call: &Macro) {
        let whole = |name| Place(vec![name]);
        let Some(arguments) = Arguments::of(call) else {
            return self.0.extend(words_of(&call.to_token_stream()).into_iter().map(whole));
        };
        self.0.extend(arguments.captured().into_iter().map(whole));
        for value in &arguments.values {
            self.visit_expr(&value.expr);
        }
    }
}

/// Whether a type is or contains a `&mut`, other than behind a `&`.
fn has_exclusive_reference(ty: &Type) -> bool {
    let is_shared = matches!(ty, Type::Reference(reference) if reference.mutability.is_none());
    !is_shared && mentions(&ty.to_token_stream(), "mut")
}

fn is_assignment(operator: BinOp) -> bool {
    let is_comparison = matches!(operator, BinOp::Eq(_) | BinOp::Ne(_) | BinOp::Le(_) | BinOp::Ge(_));
    !is_comparison && operator.to_token_stream().to_string().ends_with('=')
}

/// Whether the name of a method says, by Rust's conventions, that it does not take `&mut self`. A macro
/// cannot see its signature.
fn only_reads(method: &Ident) -> bool {
    const FIRST_WORDS: [&str; 10] =
        ["as", "to", "into", "is", "has", "clone", "len", "iter", "contains", "trim"];
    let name = name_of(method);
    let mut words = name.split('_');
    words.next().is_some_and(|first| FIRST_WORDS.contains(&first))
        && words.all(|word| word != "mut" && word != "from")
}

fn name_of(ident: &Ident) -> String {
    as_written(&ident.unraw())
}

/// `#[async_trait]` renames `self` in the body, but not in the attribute.
fn as_written(code: &impl ToTokens) -> String {
    spelled(code).replace("__self", "self")
}

/// Whether `text` has a place such as `row.id`, and not only `row.idle`, `other.row.id` or the label `row:`.
fn has_place(text: &str, place: &str) -> bool {
    let is_in_name = |c: char| c.is_alphanumeric() || c == '_';
    text.match_indices(place).any(|(at, _)| {
        let before = &text[..at];
        let after = &text[at + place.len()..];
        let is_field = before.ends_with('.') && !before.ends_with("..");
        let is_label = !before.ends_with('{') && is_colon_and_space(after.trim_start());
        !is_field && !is_label && !before.ends_with(is_in_name) && !after.starts_with(is_in_name)
    })
}

/// A long expression is printed on several lines, so the space may be a line break.
fn is_colon_and_space(text: &str) -> bool {
    text.strip_prefix(':').is_some_and(|rest| rest.starts_with(char::is_whitespace))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn affects(body: &str, target: &str) -> bool {
        let function = syn::parse_str(&format!("fn f(mut user: User, other: User) {{ {body} }}")).unwrap();
        Changes::of(&Signature::new(function, None)).affect(&target.parse().unwrap())
    }

    #[test]
    fn only_a_change_of_the_place_itself_counts() {
        for body in [
            "user = other;",
            "user.id <<= 1;",
            "user.0.id = 7;",
            "user.id[0].part = 7;",
            "(user.id, a) = b;",
            "insert(&mut user);",
            "user.insert(db);",
            "user.clone_from(&other);",
            "*user.id.as_mut() = 7;",
            "write!(user.id, \"7\");",
            "try_join!(a, user.insert(db));",
            "select! { a = insert(&mut user) => {} }",
            "let User { ref mut id, .. } = user;",
        ] {
            assert!(affects(body, "get::entry(user.id)"), "{body}");
        }
        for body in [
            "user.name = name;",
            "user.name.push('a');",
            "let mut other = other; other.id = 7;",
            "save(user.clone(), &user, user.id.to_string(), user.id >= 7);",
            "query(sql).bind(user.id).execute(&mut db);",
            "info!(?user.id, \"saved\");",
        ] {
            assert!(!affects(body, "user::entry(user.id)"), "{body}");
        }
    }

    #[test]
    fn a_target_that_takes_the_whole_argument_may_read_any_field() {
        for target in ["get(&user)", "get(user.key())", "get(format!(\"{user}\"))", "get(m!(a => user))"] {
            assert!(affects("user.name = name;", target), "{target}");
        }
    }
}
