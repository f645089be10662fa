//! The paths and calls in a migration, which begin a builder, change it or run it.

use syn::Expr;

use super::builders::{Builder, CallPlace, Kind, Step};
use super::column_options::{computes_column, has_computing_string};
use super::terms::Term;
use super::walk::Walk;
use crate::model::effects::ALL;
use crate::orm::catalog::Scope;
use crate::source::{Adapter, FunctionId, Unreadable, line_of, name_of, words};

impl Walk<'_> {
    pub(super) fn path(&mut self, path: &[String]) -> Term {
        if let [name] = path
            && let Some((_, value)) = self.variables.iter().rfind(|(known, _)| known == name)
        {
            return value.clone();
        }
        if let Some(constant) = self.callee(path, None) {
            return self.enter(constant, Vec::new());
        }
        let candidates = self.catalog.resolve(Scope::of_function(self.function()), path);
        candidates.iter().find_map(|candidate| Term::at(self.catalog, candidate)).unwrap_or_default()
    }

    /// The program's function with this path, or its constant if `arity` is `None`.
    fn callee(&self, path: &[String], arity: Option<usize>) -> Option<FunctionId> {
        let candidates = self.catalog.resolve(Scope::of_function(self.function()), path);
        let callees = self.catalog.functions_named(candidates.first()?.last()?)?.at(&candidates);
        callees.iter().find(|callee| callee.function.arity() == arity).map(|callee| callee.id)
    }

    pub(super) fn call(&mut self, call: &syn::ExprCall) -> Term {
        let arguments: Vec<_> = call.args.iter().map(|argument| self.term(argument)).collect();
        let path = if let Expr::Path(callee) = &*call.func { words(&callee.path) } else { Vec::new() };
        if let Some(own) = self.callee(&path, Some(arguments.len())) {
            return self.enter(own, arguments);
        }
        let place = CallPlace { file: self.function().file, line: line_of(call.paren_token.span.open()) };
        // An import may have renamed the type.
        let candidates = self.catalog.resolve(Scope::of_function(self.function()), &path);
        if let Some(kind) = candidates.iter().find_map(|candidate| Kind::of(candidate)) {
            return self.add(Builder { kind, place, calls: Vec::new(), is_pending: true });
        }
        match (&path.iter().map(String::as_str).collect::<Vec<_>>()[..], &arguments[..]) {
            ([.., "table_auto" | "table_auto_tz"], [_]) => {
                let calls = vec![("table".to_owned(), arguments)];
                self.add(Builder { kind: Kind::CreateTable, place, calls, is_pending: true })
            }
            (["Ok"] | [.., "timestamps"] | [.., "Alias" | "SeaRc" | "String", "new" | "from"], [content]) => {
                content.clone()
            }
            ([.., "belongs_to" | "has_one" | "has_many"], _) => Term::Relation,
            _ => self.hand_over(&arguments),
        }
    }

    pub(super) fn method_call(&mut self, call: &syn::ExprMethodCall) -> Term {
        let name = name_of(&call.method);
        let receiver = self.term(&call.receiver);
        let arguments: Vec<_> = call.args.iter().map(|argument| self.term(argument)).collect();
        let place = CallPlace { file: self.function().file, line: line_of(call.method.span()) };
        if hides_key(&receiver, &name, &arguments) {
            self.doubt(place);
        }
        // A table has an `extra` too.
        if !matches!(receiver, Term::Builder(_)) {
            self.note_computed_column(call, &name, &arguments);
        }
        match receiver {
            Term::Builder(id) => self.build(id, name, arguments),
            Term::Relation => Term::Relation,
            _ if keeps_name(&name) => receiver,
            _ if matches!(&*call.receiver, Expr::Path(own) if own.path.is_ident("self")) => {
                match self.callee(&["Self".to_owned(), name], Some(arguments.len() + 1)) {
                    Some(own) => self.enter(own, [vec![receiver], arguments].concat()),
                    None => self.hand_over(&arguments),
                }
            }
            _ => self.hand_over(&arguments),
        }
    }

    fn note_computed_column(&mut self, call: &syn::ExprMethodCall, method: &str, arguments: &[Term]) {
        let is_certain = match (method, arguments) {
            ("extra" | "custom", [Term::Name(sql)]) if computes_column(sql) => true,
            ("generated", [_, _]) => true,
            ("extra", [Term::Unknown]) if self.may_compute_columns() => false,
            _ => return,
        };
        match self.column_of(&call.receiver) {
            Some(column) if is_certain => self.history.computed_columns.insert(column),
            column => self.history.maybe_computed_columns.insert(column.unwrap_or_else(|| ALL.to_owned())),
        };
    }

    fn may_compute_columns(&self) -> bool {
        *self.has_computing_string.get_or_init(|| has_computing_string(self.catalog.source))
    }

    /// For a chain that begins with `ColumnDef::new(name)`, or with a shorthand such as `timestamp(name)`.
    fn column_of(&mut self, definition: &Expr) -> Option<String> {
        match definition {
            Expr::MethodCall(call) => self.column_of(&call.receiver),
            Expr::Call(call) => Some(self.term(call.args.first()?).name()?.to_lowercase()),
            _ => None,
        }
    }

    fn build(&mut self, id: usize, method: String, arguments: Vec<Term>) -> Term {
        match &*method {
            "to_owned" | "clone" | "take" => {
                self.builders[id].is_pending = false;
                self.add(Builder { is_pending: true, ..self.builders[id].clone() })
            }
            "build" | "build_any" | "to_string" => self.hand_over(&[Term::Builder(id)]),
            "get_foreign_key" => Term::Builder(id),
            _ => {
                for argument in &arguments {
                    if let Term::Builder(key) = argument {
                        self.builders[*key].is_pending = false;
                    }
                }
                self.builders[id].calls.push((method, arguments));
                self.builders[id].is_pending = true;
                Term::Builder(id)
            }
        }
    }

    fn add(&mut self, builder: Builder) -> Term {
        self.builders.push(builder);
        Term::Builder(self.builders.len() - 1)
    }

    /// Other code takes a statement only to run it.
    fn hand_over(&mut self, arguments: &[Term]) -> Term {
        for argument in arguments {
            self.execute(argument);
        }
        Term::Unknown
    }

    pub(super) fn execute(&mut self, statement: &Term) {
        let Term::Builder(id) = *statement else { return };
        self.builders[id].is_pending = false;
        for step in self.builders[id].steps(&self.builders) {
            match step {
                Step::Remove(_) | Step::DropKey { .. } if !self.is_certain() => {}
                Step::Add(sql) | Step::Remove(sql) => self.history.scripts.push(sql),
                Step::DropKey { table, key } => {
                    self.history.scripts.push(format!(r#"alter table "{table}" drop constraint "{key}""#));
                    self.history.dropped_keys.push((table, key));
                }
                Step::Doubt(place) => self.doubt(place),
            }
        }
    }

    fn doubt(&mut self, CallPlace { file, line }: CallPlace) {
        self.history.unreadable.push(Unreadable {
            file: self.catalog.source.files[file].shown.clone(),
            line,
            what: "this foreign key is not understood. Its tables, columns and actions must be constants"
                .to_owned(),
        });
    }
}

/// Whether the method's result stands for the same name or list as its receiver. The order of a list matters.
fn keeps_name(method: &str) -> bool {
    (matches!(Adapter::named(method), Some(Adapter::Copies | Adapter::Iterates)) && method != "rev")
        || matches!(method, "as_str" | "into" | "into_iden" | "into_table_ref" | "table_ref" | "to_string")
}

/// Whether the call gives an action to a key that the walk cannot see.
fn hides_key(receiver: &Term, method: &str, arguments: &[Term]) -> bool {
    match (method, arguments) {
        ("on_delete" | "on_update", [action]) => *receiver == Term::Unknown && action.may_cascade(),
        ("create_foreign_key", [key]) => *key == Term::Unknown,
        ("extra" | "custom", [Term::Name(sql)]) => {
            let sql = sql.to_lowercase();
            sql.contains("references") && (sql.contains("cascade") || sql.contains(" set "))
        }
        _ => false,
    }
}
