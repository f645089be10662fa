//! The places in which a layer can leave a value for its handler: the request, and task-local variables.

use proc_macro2::TokenTree;
use syn::parse::ParseStream;
use syn::{Expr, ExprMethodCall, Ident, Item, Token, Type};

use crate::source::{ModuleId, Source, last_word};

pub(in crate::rust) struct TaskLocal {
    pub(super) name: Ident,
    pub(super) module: ModuleId,
    pub(super) declared: Type,
}

pub(in crate::rust) fn task_locals(source: &Source) -> Vec<TaskLocal> {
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

/// The methods with which axum, actix-web, Salvo and async-graphql find a request's data by its type.
pub(super) fn is_lookup(call: &ExprMethodCall) -> bool {
    const METHODS: [&str; 10] = [
        "data",
        "data_opt",
        "data_unchecked",
        "extract",
        "extract_parts",
        "get",
        "get_mut",
        "obtain",
        "obtain_mut",
        "remove",
    ];
    call.args.is_empty() && METHODS.iter().any(|name| call.method == name)
}

/// Whether it is a lookup such as `context.data()?`, perhaps followed by calls such as `unwrap`.
pub(super) fn ends_with_lookup(expr: &Expr) -> bool {
    match expr {
        Expr::Try(syn::ExprTry { expr: inner, .. }) | Expr::Await(syn::ExprAwait { base: inner, .. }) => {
            ends_with_lookup(inner)
        }
        Expr::MethodCall(call) => is_lookup(call) || ends_with_lookup(&call.receiver),
        _ => false,
    }
}
