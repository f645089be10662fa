//! The values of a string that contains a choice, such as `if hot { "where heat > 900" } else { "" }`.
//!
//! A hole in its place would make all columns count, although each variant is in the source.

use syn::{Block, Expr, Stmt};

use super::picks::Picks;
use super::scope::Scope;
use crate::source::{Searchable, last_word};
use crate::tokens::HOLE;

/// Each variant is parsed, and each choice multiplies their number.
const MAX_VARIANTS: usize = 64;

impl Scope<'_> {
    /// Each text that the expression may have. Empty if it has no choice, too many, or a branch that is not a
    /// string.
    pub(super) fn variants_of(&self, expr: &Expr) -> Vec<String> {
        if matches!(expr, Expr::Lit(_)) || self.text_of(expr).is_some_and(|text| !text.contains(HOLE)) {
            return Vec::new();
        }
        self.picks.replace(Some(Picks::default()));
        let variants = self.all_variants(expr);
        self.picks.replace(None);
        variants.filter(|variants| variants.len() > 1).unwrap_or_default()
    }

    fn all_variants(&self, expr: &Expr) -> Option<Vec<String>> {
        let mut variants = Vec::new();
        while variants.len() < MAX_VARIANTS {
            variants.push(self.text_of(expr)?);
            if !self.picks.borrow_mut().as_mut()?.advance() {
                return Some(variants);
            }
        }
        None
    }

    /// `None` outside [`Self::variants_of`], where a choice is a hole.
    pub(super) fn pick<'b, T>(&self, branches: &'b [T]) -> Option<&'b T> {
        if branches.is_empty() {
            return None;
        }
        branches.get(self.picks.borrow_mut().as_mut()?.take(branches.len()))
    }

    pub(super) fn text_of_choice(&self, choice: &Expr) -> Option<String> {
        self.picks.borrow().as_ref()?;
        let declared = choice.declared_variables();
        // After `Some(order) =>`, that name no longer means the string that the scope has for it.
        if self.variables.iter().any(|variable| variable.is_string() && declared.contains(&variable.name)) {
            return None;
        }
        let mut branches = Vec::new();
        add_branches(choice, &mut branches)?;
        self.text_of(self.pick(&branches)?)
    }
}

/// Returns `None` if a branch is more than one expression.
fn add_branches<'a>(expr: &'a Expr, branches: &mut Vec<&'a Expr>) -> Option<()> {
    match expr {
        Expr::If(choice) => {
            add_branches(only_expression(&choice.then_branch)?, branches)?;
            add_branches(&choice.else_branch.as_ref()?.1, branches)?;
        }
        Expr::Match(choice) => {
            for arm in &choice.arms {
                add_branches(&arm.body, branches)?;
            }
        }
        Expr::Block(inner) => add_branches(only_expression(&inner.block)?, branches)?,
        Expr::Return(_) | Expr::Break(_) | Expr::Continue(_) => {}
        Expr::Macro(call) if matches!(&*last_word(&call.mac.path), "bail" | "panic" | "unreachable") => {}
        _ => branches.push(expr),
    }
    Some(())
}

fn only_expression(block: &Block) -> Option<&Expr> {
    match &block.stmts[..] {
        [Stmt::Expr(expr, _)] => Some(expr),
        _ => None,
    }
}
