//! The calls that build a value, through variables and branches.

use syn::{Block, Expr, ExprMethodCall, Stmt, UnOp};

use super::{Prover, Seen};
use crate::orm::value::Value;
use crate::source::variables::Mention;
use crate::source::{Function, ungrouped};

/// An expression and the methods that are called on it, without `?`, `.await` and `&`.
#[derive(Clone)]
pub(super) struct Chain<'a> {
    pub(super) start: &'a Expr,
    pub(super) links: Vec<Link<'a>>,
    /// The variables that the value passes through.
    pub(super) variables: Vec<Mention>,
}

/// A call that `flow` has seen.
#[derive(Clone)]
pub(super) struct Link<'a> {
    pub(super) name: &'a str,
    pub(super) arguments: Vec<&'a Expr>,
    pub(super) seen: &'a Seen,
    /// Whether each branch makes the call.
    pub(super) is_certain: bool,
}

impl<'a> Prover<'a> {
    pub(super) fn chain(&self, expr: &'a Expr) -> Option<Chain<'a>> {
        self.chain_from(expr, None)
    }

    pub(super) fn link(&self, call: &'a ExprMethodCall) -> Option<Link<'a>> {
        let seen = self.flow.trace.get(call)?;
        Some(Link { name: &seen.name, arguments: call.args.iter().collect(), seen, is_certain: true })
    }

    /// For a call by path, such as `User::find()`.
    pub(super) fn function_link(&self, expr: &'a Expr) -> Option<Link<'a>> {
        let Expr::Call(call) = expr else { return None };
        let seen = self.flow.trace.get(call)?;
        // SeaORM generates `find_by_<field>`, but a trait of the program may give that name any meaning.
        let is_namesake = |own: &Function| {
            own.name == seen.name && own.owner.is_some() && own.arity() == Some(call.args.len())
        };
        let is_generated = seen.name.split_once("_by_").is_some_and(|(_, field)| field != "id");
        if is_generated && self.catalog.source.functions.iter().any(is_namesake) {
            return None;
        }
        Some(Link { name: &seen.name, arguments: call.args.iter().collect(), seen, is_certain: true })
    }

    /// Does not look behind the variable with the index `stop`.
    fn chain_from(&self, expr: &'a Expr, stop: Option<usize>) -> Option<Chain<'a>> {
        let expr = ungrouped(expr);
        match expr {
            Expr::Await(syn::ExprAwait { base: inner, .. })
            | Expr::Try(syn::ExprTry { expr: inner, .. })
            | Expr::Reference(syn::ExprReference { expr: inner, mutability: None, .. })
            | Expr::Unary(syn::ExprUnary { expr: inner, op: UnOp::Deref(_), .. }) => {
                self.chain_from(inner, stop)
            }
            Expr::MethodCall(_) if self.helper(expr).is_some() => Some(Chain::of(expr)),
            Expr::MethodCall(call) => {
                let mut chain = self.chain_from(&call.receiver, stop)?;
                let link = self.link(call)?;
                if let ("apply_if", Some(Expr::Closure(closure))) = (link.name, call.args.last()) {
                    let added = self.chain(&closure.body)?;
                    let query = self.variables.get(self.variables.mention(added.start)?);
                    if !query.is_declared_by(closure.inputs.first()?) {
                        return None;
                    }
                    chain.add_possible(added);
                } else {
                    chain.links.push(link);
                }
                Some(chain)
            }
            Expr::Block(_) | Expr::If(_) | Expr::Match(_) => self.chain_of_branches(&branches(expr)?, stop),
            _ => match self.variables.mention(expr) {
                Some(mention) if Some(mention.variable) != stop => {
                    self.chain_of_variable(expr, mention, stop)
                }
                _ => Some(Chain::of(expr)),
            },
        }
    }

    fn chain_of_variable(&self, expr: &'a Expr, mention: Mention, stop: Option<usize>) -> Option<Chain<'a>> {
        let variable = self.variables.get(mention);
        // Two variables that are assigned to each other would be followed forever.
        if (variable.is_lent && variable.is_mutable) || (stop.is_some() && !variable.later_values.is_empty())
        {
            return None;
        }
        let mut chain = match variable.value {
            Some(value) => self.chain_from(value, stop)?,
            None => Chain::of(expr),
        };
        chain.variables.push(mention);
        for later in &variable.later_values {
            chain.add_possible(self.continuation(later, mention)?);
        }
        Some(chain)
    }

    /// Several branches must continue a variable that one of them leaves as it is.
    fn chain_of_branches(&self, branches: &[&'a Expr], stop: Option<usize>) -> Option<Chain<'a>> {
        if let [only] = branches {
            return self.chain_from(only, stop);
        }
        let (plain, mention) = branches.iter().find_map(|own| Some((own, self.variables.mention(own)?)))?;
        let mut chain = self.chain_from(plain, stop)?;
        for branch in branches {
            chain.add_possible(self.continuation(branch, mention)?);
        }
        Some(chain)
    }

    fn continuation(&self, expr: &'a Expr, of: Mention) -> Option<Chain<'a>> {
        let chain = self.chain_from(expr, Some(of.variable))?;
        (self.variables.mention(chain.start)?.variable == of.variable).then_some(chain)
    }
}

impl<'a> Chain<'a> {
    fn of(start: &'a Expr) -> Self {
        Self { start, links: Vec::new(), variables: Vec::new() }
    }

    fn add_possible(&mut self, other: Self) {
        self.links.extend(other.links.into_iter().map(|link| Link { is_certain: false, ..link }));
        self.variables.extend(other.variables);
    }
}

impl Link<'_> {
    /// Whether it is a function of another crate's type with one of these names.
    pub(super) fn is_of(&self, owners: &[&str]) -> bool {
        matches!(&self.seen.receiver, Value::Foreign(owner) if owners.contains(&&**owner))
    }
}

/// The last expression of each branch that does not return.
fn branches(expr: &Expr) -> Option<Vec<&Expr>> {
    Some(match ungrouped(expr) {
        Expr::Block(inner) if inner.label.is_none() => branches_of_block(&inner.block)?,
        Expr::If(choice) => {
            [branches_of_block(&choice.then_branch)?, branches(&choice.else_branch.as_ref()?.1)?].concat()
        }
        Expr::Match(choice) => {
            choice.arms.iter().map(|arm| branches(&arm.body)).collect::<Option<Vec<_>>>()?.concat()
        }
        Expr::Block(_) => return None,
        Expr::Return(_) | Expr::Continue(_) => Vec::new(),
        other => vec![other],
    })
}

fn branches_of_block(block: &Block) -> Option<Vec<&Expr>> {
    match block.stmts.last()? {
        Stmt::Expr(last, None) => branches(last),
        // The other branches have a value, so this one must leave the function.
        _ => Some(Vec::new()),
    }
}
