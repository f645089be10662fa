//! Decides whether a closure, an `async` block or a query of sqlx has finished when its function returns.
//!
//! The walk goes backwards through a body, so at each `let` it already knows what happens to the variable.

use std::cell::OnceCell;

use foldhash::HashMap;
use proc_macro2::LineColumn;
use syn::visit::{self, Visit};
use syn::{Block, Expr, ExprCall, ExprMethodCall, Pat, ReturnType, Stmt};

use super::arguments::is_future_of_sqlx;
use super::borrows::variable_of;
use super::known::{Fate, Parameters};
use super::scope::{Scope, has_type};
use super::tasks::{Runner, is_closure_type, is_future_type, is_spawn, runner_named};
use crate::source::{
    FunctionId, arguments_of, called_name, last_word, lone_name, macro_contents, name_of, ungrouped, words,
};

/// One body's spawns, and its closures and `async` blocks that may not finish, by the position of a token.
#[derive(Default)]
pub(super) struct Closures {
    /// Most bodies have no closure, and need no walk.
    fates: OnceCell<HashMap<LineColumn, Fate>>,
}

impl Closures {
    /// `Finishes`, `Unknown`, `LeftToCaller` or `Outlives`.
    pub(super) fn fate_of(&self, expr: &Expr, scope: &Scope) -> Fate {
        start_of(expr).and_then(|start| self.fate_at(start, scope)).unwrap_or(Fate::Finishes)
    }

    /// As in `let task = handle.spawn(..); task.await`.
    pub(super) fn is_awaited(&self, spawn: &ExprMethodCall, scope: &Scope) -> bool {
        self.fate_at(spawn.method.span().start(), scope) == Some(Fate::Finishes)
    }

    fn fate_at(&self, start: LineColumn, scope: &Scope) -> Option<Fate> {
        self.fates.get_or_init(|| Walk::through(scope).fates).get(&start).copied()
    }
}

impl Parameters {
    fn fate(&self, caller: &Scope, callee: FunctionId, position: usize) -> Option<Fate> {
        if !self.0.borrow().contains_key(&callee) {
            self.add(caller, callee);
        }
        self.0.borrow()[&callee].get(position).copied().flatten()
    }

    fn add(&self, caller: &Scope, id: FunctionId) {
        let function = caller.index.function(id);
        let mut scope = Scope::new(caller.index, function);
        let mut names = Vec::new();
        scope.declare_parameters();
        for input in function.inputs() {
            let name = if let syn::FnArg::Typed(typed) = input { variable_of(&typed.pat) } else { None };
            let variable = scope.variables.iter().find(|variable| Some(&variable.name) == name.as_ref());
            names.push(name.filter(|_| variable.is_some_and(|variable| has_type(&variable.types, is_code))));
        }
        // A recursive call finds this.
        let unknown = names.iter().map(|name| name.as_ref().map(|_| Fate::Unknown));
        self.0.borrow_mut().insert(id, unknown.collect());
        if names.iter().all(Option::is_none) {
            return;
        }
        // A function that is `async` or has a result may wait for its task through a channel.
        let cannot_wait = !function.is_async()
            && function.signature.as_ref().is_some_and(|own| matches!(own.output, ReturnType::Default));
        let uses = Walk::through(&scope).uses;
        let fate_of = |name: &String| match uses.get(name) {
            Some(Fate::Finishes) => Fate::Finishes,
            Some(Fate::Outlives) if cannot_wait => Fate::Outlives,
            _ => Fate::Unknown,
        };
        self.0.borrow_mut().insert(id, names.iter().map(|name| name.as_ref().map(fate_of)).collect());
    }
}

pub(super) fn is_code(type_name: &str) -> bool {
    is_closure_type(type_name) || is_future_type(type_name)
}

/// What some code waits for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Wait {
    Nothing,
    Anything,
    /// Such as `done.await`, `timeout(limit, done).await` or `results.recv()`.
    Signal,
}

impl Wait {
    fn of(expr: &Expr, scope: &Scope) -> Self {
        let is_signal = |name: &str| {
            name.contains("recv")
                || name.starts_with("wait")
                || matches!(name, "changed" | "join_all" | "next" | "notified" | "timeout")
        };
        match expr {
            Expr::Await(future) if may_use_signal(&future.base, scope) => Self::Signal,
            _ if called_name(expr).is_some_and(|name| is_signal(&name_of(name))) => Self::Signal,
            Expr::Await(_) => Self::Anything,
            _ => Self::Nothing,
        }
    }
}

/// Whether a future is a variable, or gets a local one, which may be the receiver of a channel.
fn may_use_signal(future: &Expr, scope: &Scope) -> bool {
    let is_parameter = |name: String| name == "self" || scope.type_of_parameter(&name).is_some();
    let is_local = |expr: &Expr| {
        let value = if let Expr::Reference(borrowed) = expr { &borrowed.expr } else { expr };
        matches!(value, Expr::Path(variable) if !is_parameter(last_word(&variable.path)))
    };
    match ungrouped(future) {
        Expr::Path(_) => true,
        other => arguments_of(other).into_iter().any(is_local),
    }
}

struct Walk<'a> {
    scope: &'a Scope<'a>,
    /// The fate of each variable in the code that follows.
    uses: HashMap<String, Fate>,
    /// The worst fate of the closures and blocks around the current expression.
    around: Fate,
    /// What the code that follows waits for.
    later_wait: Wait,
    fates: HashMap<LineColumn, Fate>,
}

impl<'a> Walk<'a> {
    fn through(scope: &'a Scope<'a>) -> Self {
        let mut walk = Self {
            scope,
            uses: HashMap::default(),
            around: Fate::Finishes,
            later_wait: Wait::Nothing,
            fates: HashMap::default(),
        };
        walk.block(&scope.function.body, Fate::Returned);
        walk
    }

    fn block(&mut self, block: &Block, fate: Fate) {
        for (from_end, statement) in block.stmts.iter().rev().enumerate() {
            match statement {
                Stmt::Expr(expr, None) if from_end == 0 => self.value(expr, fate),
                Stmt::Expr(expr, _) => self.value(expr, Fate::Dropped),
                Stmt::Local(syn::Local { pat, init: Some(init), .. }) => {
                    init.diverge.iter().for_each(|(_, otherwise)| self.value(otherwise, Fate::Dropped));
                    self.binding(pat, &init.expr);
                }
                Stmt::Macro(call) => self.macro_call(&call.mac, Fate::Dropped),
                _ => {}
            }
        }
    }

    fn binding(&mut self, pattern: &Pat, value: &Expr) {
        let fate = variable_of(pattern).and_then(|name| self.uses.remove(&name));
        self.value(value, fate.unwrap_or(Fate::Unknown));
    }

    fn value(&mut self, expr: &Expr, fate: Fate) {
        let expr = ungrouped(expr);
        if self.around == Fate::Finishes {
            self.later_wait = self.later_wait.max(Wait::of(expr, self.scope));
        }
        match expr {
            Expr::Closure(_) | Expr::Async(_) => self.code(expr, fate, Fate::Finishes),
            _ if let Some(name) = lone_name(expr) => {
                let worst = self.uses.entry(name_of(name)).or_insert(Fate::Finishes);
                *worst = fate.max(self.around).max(*worst);
            }
            Expr::Path(_) => {}
            Expr::Await(future) => self.value(&future.base, Fate::Finishes),
            Expr::Call(call) => self.call(call, fate),
            Expr::MethodCall(call) => self.method_call(call, fate),
            Expr::Macro(call) => self.macro_call(&call.mac, fate),
            Expr::Block(inner) => self.block(&inner.block, fate),
            Expr::Try(inner) => self.value(&inner.expr, fate),
            Expr::Reference(inner) => self.value(&inner.expr, fate),
            Expr::Array(list) => list.elems.iter().for_each(|part| self.value(part, fate)),
            Expr::Tuple(list) => list.elems.iter().for_each(|part| self.value(part, fate)),
            Expr::Struct(built) => built.fields.iter().for_each(|field| self.value(&field.expr, fate)),
            Expr::ForLoop(each) => {
                self.block(&each.body, Fate::Dropped);
                self.binding(&each.pat, &each.expr);
            }
            _ => visit::visit_expr(self, expr),
        }
    }

    /// A closure or an `async` block. `result` is the fate of what the closure returns.
    fn code(&mut self, expr: &Expr, fate: Fate, result: Fate) {
        let is_async_closure = matches!(expr, Expr::Closure(closure) if closure.asyncness.is_some());
        let fate = match (if is_async_closure { fate.max(result) } else { fate }, expr) {
            (Fate::Returned, Expr::Closure(_)) if self.is_returned_inside_a_value() => Fate::Outlives,
            (Fate::Returned | Fate::Dropped | Fate::Spawned, _) => Fate::Unknown,
            (other, _) => other,
        };
        if fate != Fate::Finishes {
            self.fates.extend(start_of(expr).map(|start| (start, fate)));
        }
        let outside = self.around;
        self.around = outside.max(fate);
        match expr {
            Expr::Closure(closure) => self.value(&closure.body, result),
            Expr::Async(future) => self.block(&future.block, Fate::Unknown),
            _ => {}
        }
        self.around = outside;
    }

    /// As in a router. The caller may well run a closure that it gets directly.
    fn is_returned_inside_a_value(&self) -> bool {
        self.around == Fate::Finishes && !has_type(&self.scope.returned_types(), is_closure_type)
    }

    fn call(&mut self, call: &ExprCall, fate: Fate) {
        let Expr::Path(callee) = &*call.func else {
            self.code_or_value(&call.func, Fate::Finishes, fate);
            return call.args.iter().for_each(|argument| self.value(argument, Fate::Unknown));
        };
        // The variable may be a closure that only returns a future.
        self.value(&call.func, if fate.is_apart() { fate } else { Fate::Finishes });
        let callees = self.scope.functions_at(&words(&callee.path), Some(call.args.len()));
        let runner = runner_named(&last_word(&callee.path), call.args.len());
        for (position, argument) in call.args.iter().enumerate() {
            self.argument(argument, self.in_callees(&callees, position), runner, fate);
        }
    }

    fn method_call(&mut self, call: &ExprMethodCall, fate: Fate) {
        if is_future_of_sqlx(call) && self.may_be_pending(fate) {
            self.fates.insert(call.method.span().start(), Fate::Unknown);
        }
        let name = name_of(&call.method);
        if is_spawn(&name) {
            self.fates.insert(call.method.span().start(), fate.max(self.around));
        }
        if let ("push" | "push_back" | "insert", Expr::Path(list)) = (&*name, &*call.receiver) {
            let of_list = self.uses.get(&last_word(&list.path)).copied().unwrap_or(Fate::Unknown);
            return call.args.iter().for_each(|argument| self.value(argument, of_list));
        }
        let callees = self.scope.index.methods(&name, call.args.len() + 1);
        let runner = match &*call.receiver {
            receiver if name == "run" && builds_transaction(receiver) => Runner::Calls,
            Expr::Path(group)
                if name == "spawn" && fate == Fate::Dropped && self.is_left_to_caller(&group.path) =>
            {
                return call.args.iter().for_each(|task| self.value(task, Fate::LeftToCaller));
            }
            Expr::Path(_) if name.starts_with("spawn") => Runner::SpawnsInGroup,
            _ => runner_named(&name, call.args.len()),
        };
        for (position, argument) in call.args.iter().enumerate() {
            self.argument(argument, self.in_callees(callees, position + 1), runner, fate);
        }
        let is_finished = fate == Fate::Finishes || name == "join";
        self.value(&call.receiver, if is_finished { Fate::Finishes } else { Fate::Unknown });
    }

    /// Whether a statement with this fate may run later. Blocking code has run it, unless a task gets it.
    fn may_be_pending(&self, fate: Fate) -> bool {
        fate.is_apart()
            || (fate != Fate::Finishes && self.scope.function.is_async())
            || (fate == Fate::Unknown && self.scope.has_join_set())
    }

    /// Whether it is a parameter that the code after this place does not mention, and that code waits for no
    /// signal of the task either. A task on a runtime's handle can only be awaited that way, so any wait
    /// counts.
    fn is_left_to_caller(&self, spawner: &syn::Path) -> bool {
        let name = last_word(spawner);
        let Some(written) = self.scope.type_of_parameter(&name) else { return false };
        let types = self.scope.types_in(self.scope.function.module, written);
        let is_group = has_type(&types, |name| matches!(name, "JoinSet" | "JoinMap" | "TaskTracker"));
        let may_wait = self.later_wait >= if is_group { Wait::Signal } else { Wait::Anything };
        !may_wait && !self.uses.contains_key(&name)
    }

    fn in_callees(&self, callees: &[FunctionId], position: usize) -> Option<Fate> {
        let parameters = &self.scope.index.known.parameters;
        callees.iter().filter_map(|&callee| parameters.fate(self.scope, callee, position)).max()
    }

    /// `own` is what the program's function does with the argument, and `of_call` the fate of its result.
    fn argument(&mut self, argument: &Expr, own: Option<Fate>, runner: Runner, of_call: Fate) {
        let if_awaited = if of_call == Fate::Finishes { Fate::Finishes } else { Fate::Unknown };
        let unless_spawned = if of_call.is_apart() { Fate::Unknown } else { Fate::Finishes };
        let fate = match (own, runner) {
            (Some(Fate::Finishes), _) => unless_spawned,
            (Some(fate), _) => fate,
            (None, Runner::Wraps) => of_call,
            (None, Runner::Calls) => return self.code_or_value(argument, unless_spawned, if_awaited),
            (None, Runner::Blocks) => Fate::Finishes,
            (None, Runner::Spawns) if of_call == Fate::Dropped => Fate::Outlives,
            (None, Runner::SpawnsInGroup) if of_call != Fate::Finishes => Fate::Spawned,
            (None, Runner::Spawns | Runner::SpawnsInGroup | Runner::RunsIfAwaited) => if_awaited,
            (None, Runner::Routes) if matches!(argument, Expr::Closure(_)) => Fate::Outlives,
            (None, Runner::Routes | Runner::Unknown) => Fate::Unknown,
        };
        self.value(argument, fate);
    }

    fn code_or_value(&mut self, expr: &Expr, fate: Fate, result: Fate) {
        let expr = ungrouped(expr);
        match expr {
            Expr::Closure(_) => self.code(expr, fate, result),
            _ => self.value(expr, fate),
        }
    }

    fn macro_call(&mut self, call: &syn::Macro, fate: Fate) {
        let fate = match &*last_word(&call.path) {
            "join" | "try_join" | "select" => {
                self.later_wait = Wait::Signal;
                Fate::Finishes
            }
            "vec" | "pin" => fate,
            _ => Fate::Unknown,
        };
        for statement in macro_contents(call).0.iter().rev() {
            match statement {
                Stmt::Expr(expr, _) => self.value(expr, fate),
                other => self.visit_stmt(other),
            }
        }
    }
}

impl Visit<'_> for Walk<'_> {
    fn visit_expr(&mut self, expr: &Expr) {
        self.value(expr, Fate::Unknown);
    }

    fn visit_block(&mut self, block: &Block) {
        self.block(block, Fate::Unknown);
    }
}

/// Whether it is Diesel's `connection.build_transaction().serializable()`.
fn builds_transaction(receiver: &Expr) -> bool {
    let Expr::MethodCall(call) = receiver else { return false };
    call.method == "build_transaction" || builds_transaction(&call.receiver)
}

fn start_of(expr: &Expr) -> Option<LineColumn> {
    match expr {
        Expr::Closure(closure) => Some(closure.inputs_begin.span.start()),
        Expr::Async(future) => Some(future.async_token.span.start()),
        Expr::MethodCall(call) if is_future_of_sqlx(call) => Some(call.method.span().start()),
        _ => None,
    }
}
