//! Which arguments an option of the attribute uses.

use quote::ToTokens;

use crate::cached::signature::{Argument, Signature};
use crate::parsing::values::mentions;

/// Which arguments some expressions use, by position, and whether they use `self`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Uses {
    pub(crate) arguments: Vec<bool>,
    pub(crate) receiver: bool,
}

impl Uses {
    pub(crate) fn nothing(signature: &Signature) -> Self {
        Self { arguments: vec![false; signature.arguments.len()], receiver: false }
    }

    pub(crate) fn and(&self, other: &Self) -> Self {
        Self {
            arguments: self.arguments.iter().zip(&other.arguments).map(|(a, b)| a | b).collect(),
            receiver: self.receiver | other.receiver,
        }
    }

    /// The arguments themselves.
    pub(crate) fn of<'a>(&'a self, signature: &'a Signature) -> impl Iterator<Item = &'a Argument> {
        signature
            .arguments
            .iter()
            .zip(&self.arguments)
            .filter(|(_, read)| **read)
            .map(|(argument, _)| argument)
    }

    /// Records every argument that is mentioned in `tokens`.
    pub(crate) fn record(&mut self, tokens: impl ToTokens, signature: &Signature) {
        let tokens = tokens.to_token_stream();
        self.receiver |= mentions(&tokens, "self");
        for (used, argument) in self.arguments.iter_mut().zip(&signature.arguments) {
            *used |= argument.name_texts().iter().any(|name| mentions(&tokens, name));
        }
    }
}
