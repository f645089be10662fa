//! Recognizes code that runs apart from its function: in a spawned task, or in a worker's loop.

use syn::Expr;
use syn::visit::{self, Visit};

use super::scope::{Scope, has_type};
use crate::source::{macro_contents, words};

const SPAWNS: [&str; 3] = ["spawn", "spawn_blocking", "spawn_local"];

impl Scope<'_> {
    /// Whether the expression starts a task whose handle is dropped or returned.
    pub(super) fn detaches(&self, expr: &Expr, is_dropped: bool) -> bool {
        let Expr::Call(call) = expr else { return false };
        let Expr::Path(callee) = &*call.func else { return false };
        let path = words(&callee.path);
        path.last().is_some_and(|name| SPAWNS.contains(&&**name))
            && self.functions_at(&path, None).is_empty()
            && (is_dropped || has_type(&self.returned_types(), |name| name == "JoinHandle"))
    }

    /// Whether the cache misses the cached calls in this function's arguments. `None` if it makes no
    /// difference.
    pub(super) fn hides_reads(&self, path: &[String]) -> Option<bool> {
        match &**path.last()? {
            "untracked" | "untracked_sync" => Some(true),
            "tracked" | "tracked_sync" => Some(false),
            name if SPAWNS.contains(&name) || name == "block" => {
                // The guesses for glob imports come first.
                let resolved = self.resolve(path).pop()?;
                matches!(&*resolved[0], "std" | "tokio" | "actix_web" | "actix_rt" | "rayon").then_some(true)
            }
            _ => None,
        }
    }
}

/// Whether it is a loop that has no exit, or that waits for a timer or a channel.
pub(super) fn is_worker_loop(expr: &Expr) -> bool {
    if !matches!(expr, Expr::Loop(_) | Expr::While(_)) {
        return false;
    }
    let mut found = Loop { has_exit: matches!(expr, Expr::While(_)), waits: false };
    found.visit_expr(expr);
    found.waits || !found.has_exit
}

struct Loop {
    has_exit: bool,
    waits: bool,
}

impl Visit<'_> for Loop {
    fn visit_expr(&mut self, expr: &Expr) {
        match expr {
            Expr::Break(_) | Expr::Return(_) => self.has_exit = true,
            Expr::MethodCall(call) => self.waits |= call.method == "tick" || call.method == "recv",
            _ => {}
        }
        visit::visit_expr(self, expr);
    }

    fn visit_macro(&mut self, call: &syn::Macro) {
        macro_contents(call).0.iter().for_each(|statement| self.visit_stmt(statement));
    }
}
