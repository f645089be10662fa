//! How each driver takes a string and its parameters.

use std::borrow::Cow;

use proc_macro2::TokenStream;
use syn::parse::ParseStream;
use syn::{Expr, ExprMethodCall, Token};

use crate::rust::callees::{Callees, Usage};
use crate::rust::scope::Scope;
use crate::rust::text::{arguments, without_conversions};
use crate::source::{Adapter, called_path, last_word, name_of, without_errors, words, wrapped_in};
use crate::tokens::HOLE;
use crate::vocabulary::drivers;

/// The expression that takes the string: `query(..)` in `query(..).bind(id)`.
pub(in crate::rust) fn start_of(expr: &Expr) -> &Expr {
    match expr {
        Expr::MethodCall(call) if call.method == "bind" || call.method == "persistent" => {
            start_of(&call.receiver)
        }
        _ => expr,
    }
}

/// The name of the function or macro of sqlx, if the expression calls one.
pub(in crate::rust) fn sqlx_name(start: &Expr) -> Option<String> {
    let (path, suffixes) = match start {
        Expr::Macro(call) => (&call.mac.path, &["_file", "_unchecked"][..]),
        _ => (called_path(start)?, &[][..]),
    };
    let name = last_word(path);
    if !name.starts_with("query") {
        return None;
    }
    let name = suffixes.iter().fold(name, |name, suffix| name.replace(suffix, ""));
    drivers::begins_sqlx_query(&name).then_some(name)
}

/// Whether it is a call such as `query(..).execute(db)`, which does nothing until it is awaited.
pub(in crate::rust) fn is_future_of_sqlx(call: &ExprMethodCall) -> bool {
    call.args.len() == 1
        && drivers::runs_sqlx_query(&name_of(&call.method))
        && sqlx_name(start_of(&call.receiver)).is_some()
}

/// The parameters of a query. sqlx may get further ones later, which does not move these.
pub(super) fn parameters_of(query: &Expr) -> Vec<Cow<'_, Expr>> {
    match query {
        Expr::MethodCall(call) if call.method == "persistent" => parameters_of(&call.receiver),
        Expr::MethodCall(call) if call.method == "bind" => {
            let mut parameters = parameters_of(&call.receiver);
            parameters.extend(call.args.first().map(Cow::Borrowed));
            parameters
        }
        // The list comes after the string, unless the receiver is a prepared statement.
        Expr::MethodCall(call) => call.args.iter().take(2).find_map(elements_of).unwrap_or_default(),
        Expr::Macro(call) => {
            let parameters = arguments(&call.mac).into_iter().skip(position_of_string(&call.mac) + 1);
            let parameters = parameters.map(|parameter| match parameter {
                // Here, `as _` only turns off the check of the type.
                Expr::Cast(cast) if matches!(*cast.ty, syn::Type::Infer(_)) => *cast.expr,
                other => other,
            });
            parameters.map(Cow::Owned).collect()
        }
        _ => Vec::new(),
    }
}

/// `query_as!` begins with a type.
fn position_of_string(call: &syn::Macro) -> usize {
    usize::from(last_word(&call.path).contains("_as"))
}

/// The macro's string, without parsing the parameters after it.
fn string_in(call: &syn::Macro) -> Option<Expr> {
    let parser = |input: ParseStream| {
        for _ in 0..position_of_string(call) {
            input.parse::<Expr>()?;
            input.parse::<Token![,]>()?;
        }
        let string = input.parse()?;
        input.parse::<TokenStream>()?;
        Ok(string)
    };
    call.parse_body_with(parser).ok()
}

impl Scope<'_> {
    /// The string, if the expression passes one to a driver. The program's own functions and macros with the
    /// same names do not count, because they may bind something else.
    pub(super) fn text_of_query(&self, start: &Expr, usage: Usage) -> Option<String> {
        match start {
            Expr::MethodCall(call) => self.text_before_list(call, usage),
            _ if sqlx_name(start).is_none() => None,
            Expr::Call(call) if call.args.len() == 1 && self.variable(&call.func).is_none() => {
                if !self.functions_at(&words(called_path(start)?), None).is_empty() {
                    return None;
                }
                self.text_of(wrapped_in(&call.args[0], "AssertSqlSafe").unwrap_or(&call.args[0]))
            }
            Expr::Macro(call) if self.index.macros(&last_word(&call.mac.path)).is_empty() => {
                self.text_of(&string_in(&call.mac)?)
            }
            _ => None,
        }
    }

    fn text_before_list(&self, call: &ExprMethodCall, usage: Usage) -> Option<String> {
        let first = call.args.first()?;
        if !drivers::takes_parameter_list(&name_of(&call.method)) {
            return None;
        }
        let (text, list) = match self.prepared_in(&call.receiver) {
            Some(text) => (text, first),
            None => {
                let list = call.args.iter().nth(1)?;
                (self.text_of(first).or_else(|| self.prepared_in(first))?, list)
            }
        };
        // For SQLite's own drivers, `$2` is a name, whose position is that of its first mention.
        let is_postgres = matches!((usage, list), (Usage::Awaited, Expr::Reference(_)));
        let is_foreign = matches!(self.callees_of(call, usage), Callees::Foreign);
        let is_understood = elements_of(list).is_some() && (is_postgres || has_numbers_in_order(&text));
        (is_foreign && is_understood).then_some(text)
    }

    /// The text, if the expression is a prepared statement.
    pub(in crate::rust) fn prepared_in(&self, expr: &Expr) -> Option<String> {
        match without_errors(without_conversions(expr)) {
            Expr::MethodCall(call) if Adapter::Unwraps.is(call) => self.prepared_in(&call.receiver),
            Expr::MethodCall(call) if call.method == "prepare" || call.method == "prepare_cached" => {
                let is_foreign = matches!(self.callees_of(call, Usage::Other), Callees::Foreign);
                if is_foreign { self.text_of(call.args.first()?) } else { None }
            }
            other => self.variable(other)?.prepared.clone(),
        }
    }
}

fn elements_of(list: &Expr) -> Option<Vec<Cow<'_, Expr>>> {
    match list {
        Expr::Reference(reference) => elements_of(&reference.expr),
        Expr::Array(syn::ExprArray { elems, .. }) | Expr::Tuple(syn::ExprTuple { elems, .. }) => {
            Some(elems.iter().map(Cow::Borrowed).collect())
        }
        Expr::Macro(call) if last_word(&call.mac.path) == "params" => {
            Some(arguments(&call.mac).into_iter().map(Cow::Owned).collect())
        }
        _ => None,
    }
}

/// Whether `$1`, `$2` and so on are first mentioned in that order.
fn has_numbers_in_order(text: &str) -> bool {
    if text.contains(HOLE) {
        return false;
    }
    let mut highest = 0;
    for rest in text.split('$').skip(1) {
        let digits = rest.split(|character: char| !character.is_ascii_digit()).next().unwrap_or_default();
        match digits.parse::<usize>() {
            Ok(number) if number <= highest + 1 => highest = highest.max(number),
            _ => return false,
        }
    }
    true
}
