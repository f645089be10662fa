//! Finds a function's part in a transaction. An invalidation before the commit would not be a fix.

use proc_macro2::Span;
use syn::punctuated::Punctuated;
use syn::visit::{self, Visit};
use syn::{Expr, ExprClosure, Ident, Token};

use super::borrows::{variable_of, variables_in};
use super::connections::is_of_db_cache;
use super::index::Index;
use super::layers::Sharing;
use super::scope::{Scope, Types};
use super::unknown_connections::{Handles, Holds, positions_of, runs_query};
use crate::model::completion::{Connection, DbCacheTransaction, Transaction};
use crate::model::effects::Names;
use crate::source::{
    Adapter, last_word, macro_contents, name_of, strings_in, text_of_literal, ungrouped, without_errors,
};
use crate::tokens;
use crate::vocabulary::drivers::{begins_transaction, opens_transaction, takes_plain_sql};

type Arguments = Punctuated<Expr, Token![,]>;

/// `scope` must have only the parameters.
pub(super) fn read(scope: &Scope, returned: &Types) -> Transaction {
    let mut walk = Walk::new(scope);
    for parameter in &scope.variables {
        let connection = scope.connection_of(parameter);
        walk.found.takes = walk.found.takes.max(connection);
        if connection == Connection::None {
            walk.handles.add_parameter(&parameter.name, scope);
        } else {
            walk.taken.insert(parameter.name.clone());
        }
        if connection == Connection::Transaction && is_of_db_cache(scope, &parameter.types) {
            walk.found.of_db_cache = Some(DbCacheTransaction::Argument(parameter.name.clone()));
        }
    }
    walk.found.connections_at = positions_of(&walk.taken, scope);
    walk.found.has_connection_in_receiver = walk.taken.contains("self");
    if walk.taken.is_empty() {
        // A trait object or another crate's type may hide a connection.
        walk.taken.extend(scope.variables.iter().map(|parameter| parameter.name.clone()));
    }
    walk.visit_block(&scope.function.body);

    let mut found = Transaction { shared: walk.sharing.finish(), ..walk.found };
    let may_have_one = found.begins || !found.commits;
    found.is_returned = may_have_one && scope.connection_in(returned) == Connection::Transaction;
    found
}

struct Walk<'a> {
    index: &'a Index<'a>,
    found: Transaction,
    /// The variables that hold the caller's connection.
    taken: Names,
    handles: Handles,
    sharing: Sharing<'a>,
    /// The calls so far that may be of the program's functions.
    calls: Vec<Call>,
    /// Each variable in scope that a `begin` has filled, and how many calls came before that.
    begun: Vec<(String, usize)>,
    /// Each variable that wraps another, as after `let work = Work::new(&mut tx)`.
    wrappers: Vec<(String, String)>,
    /// How many calls came before the last `begin` in SQL.
    begun_in_sql: Option<usize>,
    /// The variable that the current `let` declares.
    declared: Option<String>,
}

struct Call {
    name: String,
    at: Span,
    /// The variables that it gets.
    variables: Vec<String>,
}

impl<'a> Walk<'a> {
    fn new(scope: &'a Scope<'a>) -> Self {
        Self {
            index: scope.index,
            begun: Vec::new(),
            found: Transaction::default(),
            taken: Names::new(),
            handles: Handles::default(),
            sharing: Sharing::of(scope),
            calls: Vec::new(),
            wrappers: Vec::new(),
            begun_in_sql: None,
            declared: None,
        }
    }

    /// `calls` is the number of calls before the arguments.
    fn add_call(&mut self, callee: &Ident, receiver: Option<&Expr>, arguments: &Arguments, calls: usize) {
        let name = &*name_of(callee);
        self.add_begin(name, receiver, arguments, calls);
        // Most calls are of other crates.
        if self.index.has_name(name) {
            self.sharing.add_call(name, receiver.into_iter().chain(arguments));
            let variables: Vec<_> = receiver.into_iter().chain(arguments).flat_map(variables_in).collect();
            if variables.iter().any(|variable| self.taken.contains(variable)) {
                self.found.passed_to.add(name, callee.span());
            }
            self.calls.push(Call { name: name.to_owned(), at: callee.span(), variables });
        }
        for (position, argument) in (usize::from(receiver.is_some())..).zip(arguments) {
            if self.handles.is_lent(argument) {
                self.found.handles_lent_to.insert((name.to_owned(), position));
                self.found.runs_on_handle |= receiver.is_some_and(|query| runs_query(name, query));
            }
        }
        self.found.acquires |= name == "acquire";
        self.found.prepares_statement |= name.starts_with("prepare");
        if matches!(name, "commit" | "commit_transaction") {
            self.found.commits = true;
            let variables = receiver.or(arguments.first()).map_or_default(variables_in);
            // Before its `begin`, the name has meant something else, as in `let mut db = db.begin()`.
            let begun = self.begun.iter().rfind(|(variable, _)| variables == [&**variable]);
            let start = begun.map_or(0, |(_, calls)| *calls);
            self.lend(variables, start);
        }
        if takes_plain_sql(name) {
            for argument in arguments {
                if let Expr::Lit(syn::ExprLit { lit: syn::Lit::Str(sql), .. }) = argument {
                    self.add_sql(sql);
                }
            }
        }
    }

    fn add_begin(&mut self, name: &str, receiver: Option<&Expr>, arguments: &Arguments, calls: usize) {
        // Diesel has `connection.build_transaction().run(|connection| ..)`.
        if let Some(closure) = arguments.iter().find_map(closure_in)
            && (begins_transaction(name) || (name == "run" && self.found.begins))
        {
            self.found.begins = true;
            self.found.commits = true;
            self.lend(closure.inputs.first().and_then(variable_of), calls);
            // With a `DbCache`, it is `db.transaction(connection, |connection, tx| ..)`.
            if let Some(variable) = closure.inputs.iter().nth(1).and_then(variable_of) {
                self.found.of_db_cache = Some(DbCacheTransaction::Begun(variable));
            }
            return;
        }
        match name {
            "transaction" | "immediate_transaction" | "exclusive_transaction" if !arguments.is_empty() => {
                self.found.begins = true;
                self.found.commits = true;
            }
            // The drivers' own `begin` takes no argument.
            "begin" if receiver.is_some() && arguments.len() == 1 => {
                self.found.begins = true;
                let variable = self.declared.clone().unwrap_or_else(|| "tx".to_owned());
                self.found.of_db_cache = Some(DbCacheTransaction::Begun(variable));
            }
            _ => self.found.begins |= opens_transaction(name),
        }
    }

    /// Records the calls from `start` on that got one of these variables, or one that wraps them.
    fn lend(&mut self, variables: impl IntoIterator<Item = String>, start: usize) {
        let mut holders = Names::from_iter(variables);
        for (outer, inner) in &self.wrappers {
            if holders.contains(inner) {
                holders.insert(outer.clone());
            }
        }
        for call in &self.calls[start..] {
            if call.variables.iter().any(|variable| holders.contains(variable)) {
                self.found.lent_to.add(&call.name, call.at);
            }
        }
    }

    fn add_sql(&mut self, sql: &syn::LitStr) {
        let text = text_of_literal(sql).to_ascii_lowercase();
        let may_have_one = |part: &str| {
            ["begin", "start", "commit", "end"].iter().any(|word| part.trim_start().starts_with(word))
        };
        if !text.split([';', '\n']).any(may_have_one) {
            return;
        }
        for statement in tokens::statements(&text) {
            match statement.words()[..] {
                ["begin", ..] | ["start", "transaction", ..] => {
                    self.found.begins = true;
                    self.begun_in_sql = Some(self.calls.len());
                }
                ["commit", ..] | ["end"] | ["end", "transaction"] => {
                    self.found.commits = true;
                    let start = self.begun_in_sql.unwrap_or(self.calls.len());
                    for call in self.calls[start..].iter().filter(|call| !call.variables.is_empty()) {
                        self.found.lent_to.add(&call.name, call.at);
                    }
                }
                _ => {}
            }
        }
    }

    fn add_wrapper(&mut self, outer: &str, value: &Expr) {
        let parts: Vec<_> = match value {
            Expr::Call(call) => call.args.iter().collect(),
            // Such a copy is often just an id.
            Expr::Field(_) => Vec::new(),
            _ => vec![value],
        };
        for inner in parts.into_iter().flat_map(variables_in) {
            if self.taken.contains(&inner) {
                self.taken.insert(outer.to_owned());
            }
            self.wrappers.push((outer.to_owned(), inner));
        }
    }
}

impl Visit<'_> for Walk<'_> {
    fn visit_local(&mut self, local: &syn::Local) {
        self.declared = variable_of(&local.pat);
        local.init.iter().for_each(|init| self.visit_local_init(init));
        let holds = local.init.as_ref().map_or(Holds::Nothing, |init| self.handles.held_by(&init.expr));
        self.visit_pat(&local.pat);
        local.init.iter().for_each(|init| self.sharing.add_let(&local.pat, &init.expr));
        if let (Some(variable), Some(init)) = (variable_of(&local.pat), &local.init) {
            self.add_wrapper(&variable, &init.expr);
            if is_begin(&init.expr) {
                self.begun.push((variable.clone(), self.calls.len()));
            }
            self.handles.0.push((variable, holds));
        }
    }

    fn visit_block(&mut self, block: &syn::Block) {
        let outside = self.begun.len();
        visit::visit_block(self, block);
        self.begun.truncate(outside);
    }

    fn visit_pat_ident(&mut self, variable: &syn::PatIdent) {
        self.handles.0.push((name_of(&variable.ident), Holds::Nothing));
    }

    fn visit_expr(&mut self, expr: &Expr) {
        let outside = self.handles.0.len();
        let shared_outside = self.sharing.variables.len();
        match expr {
            Expr::Closure(closure) => self.sharing.add_closure(closure),
            Expr::Let(binding) => self.sharing.add_let(&binding.pat, &binding.expr),
            Expr::Match(choice) => {
                choice.arms.iter().for_each(|arm| self.sharing.add_let(&arm.pat, &choice.expr));
            }
            _ => {}
        }
        visit::visit_expr(self, expr);
        // The variables of an `if let` last until the end of the `if`.
        if !matches!(expr, Expr::Let(_) | Expr::Binary(_)) {
            self.handles.0.truncate(outside);
            self.sharing.variables.truncate(shared_outside);
        }
    }

    fn visit_expr_method_call(&mut self, call: &syn::ExprMethodCall) {
        self.visit_expr(&call.receiver);
        let calls = self.calls.len();
        call.args.iter().for_each(|argument| self.visit_expr(argument));
        self.sharing.add_method_call(&name_of(&call.method), call);
        self.add_call(&call.method, Some(&call.receiver), &call.args, calls);
    }

    fn visit_expr_call(&mut self, call: &syn::ExprCall) {
        let calls = self.calls.len();
        visit::visit_expr_call(self, call);
        if let Expr::Path(callee) = &*call.func
            && let Some(last) = callee.path.segments.last()
        {
            self.add_call(&last.ident, None, &call.args, calls);
        }
    }

    fn visit_path(&mut self, path: &syn::Path) {
        self.sharing.add_path(path);
        self.found.installs_hook |= path.segments.iter().any(|segment| segment.ident == "CommitHook");
    }

    fn visit_macro(&mut self, call: &syn::Macro) {
        let name = last_word(&call.path);
        if name == "query" {
            strings_in(call.tokens.clone()).iter().take(1).for_each(|sql| self.add_sql(sql));
        } else if name != "format" && !name.starts_with("query") {
            // The arguments of those macros are only values, and parsing them again takes time.
            macro_contents(call).0.iter().for_each(|statement| self.visit_stmt(statement));
        }
    }
}

fn is_begin(value: &Expr) -> bool {
    match without_errors(value) {
        Expr::MethodCall(call) if Adapter::Unwraps.is(call) => is_begin(&call.receiver),
        Expr::MethodCall(call) => opens_transaction(&name_of(&call.method)),
        _ => false,
    }
}

fn closure_in(argument: &Expr) -> Option<&ExprClosure> {
    if let Expr::Closure(closure) = ungrouped(argument) { Some(closure) } else { None }
}
