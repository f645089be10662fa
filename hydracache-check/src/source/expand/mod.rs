//! Replaces the calls of the program's own `macro_rules!` with their code.
//!
//! A call stays if its macro is ambiguous, if no rule matches, or if it exceeds a limit. Later steps then
//! treat it as a use of everything in the macro's definition.

mod definitions;
mod matching;
mod rules;
mod transcription;

use std::mem;
use std::ops::Range;

use proc_macro2::LineColumn;
use syn::parse::{Parse, ParseStream, Parser};
use syn::visit_mut::{self, VisitMut};
use syn::{Block, Expr, ImplItem, Item, Stmt, TraitItem};

use self::definitions::Definitions;
use self::transcription::Transcriber;
use super::{FileId, Module, cfg};

const MAX_DEPTH: usize = 32;
/// How many tokens one call may produce, including the calls inside it.
const MAX_TOKENS: usize = 100_000;

/// Returns the file and the text of each call that it has expanded.
pub(super) fn expand(modules: &mut [(Module, syn::File)]) -> Vec<(FileId, Range<LineColumn>)> {
    let definitions = Definitions::of(modules);
    if definitions.is_empty() {
        return Vec::new();
    }
    let mut expander =
        Expander { definitions: &definitions, file: 0, depth: 0, budget: 0, expanded: Vec::new() };
    for (module, syntax) in modules {
        expander.file = module.file;
        expander.splice(&mut syntax.items, Expander::visit_item_mut);
        cfg::remove_excluded(syntax);
    }
    expander.expanded
}

struct Expander<'a> {
    definitions: &'a Definitions,
    file: FileId,
    depth: usize,
    /// The tokens that the outermost call has left.
    budget: usize,
    expanded: Vec<(FileId, Range<LineColumn>)>,
}

impl Expander<'_> {
    /// Replaces the calls among the nodes, and visits the others.
    fn splice<T: Node>(&mut self, nodes: &mut Vec<T>, visit: fn(&mut Self, &mut T)) {
        for mut node in mem::take(nodes) {
            match node.as_call().and_then(|call| self.code_of(call, visit)) {
                Some(code) => nodes.extend(code),
                None => {
                    if node.as_call().is_none() {
                        visit(self, &mut node);
                    }
                    nodes.push(node);
                }
            }
        }
    }

    fn code_of<T: Node>(&mut self, call: &syn::Macro, visit: fn(&mut Self, &mut T)) -> Option<Vec<T>> {
        match self.depth {
            0 => self.budget = MAX_TOKENS,
            MAX_DEPTH => return None,
            _ => {}
        }
        let definition = self.definitions.called_by(call, self.file)?;
        let mut rules = definition.rules.iter();
        let (rule, bindings) =
            rules.find_map(|rule| Some((rule, matching::bind(&rule.pattern, call.tokens.clone())?)))?;
        let mut transcriber = Transcriber {
            span: call.bang_token.span,
            own_crate: self.definitions.crate_path(definition, self.file),
            budget: &mut self.budget,
        };
        let mut code = T::parse_all.parse2(transcriber.transcribe(&rule.body, &bindings)?).ok()?;
        self.depth += 1;
        self.splice(&mut code, visit);
        self.depth -= 1;
        if self.depth == 0 {
            self.expanded
                .push((self.file, call.bang_token.span.start()..call.delimiter.span().close().end()));
        }
        Some(code)
    }
}

impl VisitMut for Expander<'_> {
    fn visit_item_mod_mut(&mut self, module: &mut syn::ItemMod) {
        if let Some((_, items)) = &mut module.content {
            self.splice(items, Self::visit_item_mut);
        }
    }

    fn visit_item_impl_mut(&mut self, block: &mut syn::ItemImpl) {
        self.splice(&mut block.items, Self::visit_impl_item_mut);
    }

    fn visit_item_trait_mut(&mut self, block: &mut syn::ItemTrait) {
        self.splice(&mut block.items, Self::visit_trait_item_mut);
    }

    fn visit_block_mut(&mut self, block: &mut Block) {
        self.splice(&mut block.stmts, Self::visit_stmt_mut);
    }

    fn visit_expr_mut(&mut self, expr: &mut Expr) {
        let Expr::Macro(call) = expr else { return visit_mut::visit_expr_mut(self, expr) };
        let statements = self.code_of(&call.mac, Self::visit_stmt_mut);
        if let Some(Ok([Stmt::Expr(code, _)])) = statements.map(<[Stmt; 1]>::try_from) {
            *expr = code;
        }
    }
}

/// Syntax that stands in a list, where a macro call can produce any number of it.
trait Node: Parse {
    fn as_call(&self) -> Option<&syn::Macro>;

    fn parse_all(input: ParseStream<'_>) -> syn::Result<Vec<Self>> {
        let mut nodes = Vec::new();
        while !input.is_empty() {
            nodes.push(input.parse()?);
        }
        Ok(nodes)
    }
}

impl Node for Item {
    fn as_call(&self) -> Option<&syn::Macro> {
        if let Self::Macro(call) = self { Some(&call.mac) } else { None }
    }
}

impl Node for ImplItem {
    fn as_call(&self) -> Option<&syn::Macro> {
        if let Self::Macro(call) = self { Some(&call.mac) } else { None }
    }
}

impl Node for TraitItem {
    fn as_call(&self) -> Option<&syn::Macro> {
        if let Self::Macro(call) = self { Some(&call.mac) } else { None }
    }
}

impl Node for Stmt {
    fn as_call(&self) -> Option<&syn::Macro> {
        match self {
            Self::Macro(syn::StmtMacro { mac, .. })
            | Self::Expr(Expr::Macro(syn::ExprMacro { mac, .. }), _) => Some(mac),
            _ => None,
        }
    }

    fn parse_all(input: ParseStream<'_>) -> syn::Result<Vec<Self>> {
        Block::parse_within(input)
    }
}
