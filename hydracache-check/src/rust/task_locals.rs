//! Finds the task-local variables, in which a layer can leave a value for its handler.

use proc_macro2::TokenTree;
use syn::parse::ParseStream;
use syn::{Ident, Item, Token, Type};

use crate::source::{ModuleId, Source, last_word};

pub(super) struct TaskLocal {
    pub(super) name: Ident,
    pub(super) module: ModuleId,
    pub(super) declared: Type,
}

pub(super) fn task_locals(source: &Source) -> Vec<TaskLocal> {
    let mut all = Vec::new();
    for (module, item) in source.items() {
        if let Item::Macro(call) = item
            && matches!(&*last_word(&call.mac.path), "task_local" | "thread_local")
        {
            // An error only means that the rest has another syntax.
            let _ = call.mac.parse_body_with(|input: ParseStream| add_statics(module, input, &mut all));
        }
    }
    all
}

fn add_statics(module: ModuleId, input: ParseStream, all: &mut Vec<TaskLocal>) -> syn::Result<()> {
    while !input.is_empty() {
        if matches!(input.parse()?, TokenTree::Ident(word) if word == "static") {
            let name = input.parse()?;
            input.parse::<Token![:]>()?;
            all.push(TaskLocal { name, module, declared: input.parse()? });
        }
    }
    Ok(())
}
