//! The cache entry that an attribute names: a cached function and the arguments of its key,
//! `get_user(user.id)`.

use proc_macro2::{Span, TokenStream};
use quote::{ToTokens, format_ident, quote, quote_spanned};
use syn::spanned::Spanned;
use syn::{Expr, ExprCall, Path};

use crate::diagnostics::{generated, spelled};
use crate::parsing::values::mentions;

/// A cached function, and the arguments of its key if one entry is meant.
#[derive(Debug)]
pub(crate) struct Target {
    pub(crate) path: Path,
    pub(crate) arguments: Vec<Expr>,
}

impl Target {
    /// Reads `function(arguments)`. `example` is shown in the error for anything else.
    pub(crate) fn read(expr: Expr, example: &str) -> syn::Result<Self> {
        let message = format!("expected a cached function with the arguments of its key, as in {example}");
        let Expr::Call(ExprCall { func, args, .. }) = expr else {
            return Err(syn::Error::new_spanned(expr, message));
        };
        let Expr::Path(path) = *func else { return Err(syn::Error::new_spanned(func, message)) };
        Ok(Self { path: path.path, arguments: args.into_iter().collect() })
    }

    /// Whether the key is known only after the body has run.
    pub(crate) fn needs_result(&self) -> bool {
        self.arguments.iter().any(mentions_result)
    }

    /// How the registry shows it.
    pub(crate) fn shown(&self) -> String {
        let (path, arguments) = (&self.path, &self.arguments);
        spelled(&quote!(#path(#(#arguments),*)))
    }

    /// The call of `entry`, `writing` or `pending_all` with which a write uses the cached function.
    pub(crate) fn on_handle(&self, function: &str) -> TokenStream {
        if !self.is_method() {
            return self.on_handle_with(function, &TokenStream::new());
        }
        // The compiler's own error for a missing argument would not say that it is `self`.
        let kind: u8 = match function {
            "entry" => 0,
            "writing" => 1,
            _ => 2,
        };
        let span = generated(self.path.span());
        let function = format_ident!("{function}", span = span);
        let (handle, arguments) = (self.handle(), &self.arguments);
        let given = arguments.len();
        let runtime = syn::Ident::new("__hydracache", span);
        quote_spanned! {span=> ({
            use #runtime::WithoutInstance as _;
            #handle __given::<#kind, #given>()
        }).#function(#(#arguments),*) }
    }

    /// A call of a function on the handle, with another argument after those of the key.
    pub(crate) fn on_handle_with(&self, function: &str, also: &TokenStream) -> TokenStream {
        let span = generated(self.path.span());
        let function = format_ident!("{function}", span = span);
        let arguments = &self.arguments;
        let handle = self.handle();
        quote_spanned!(span=> #handle #function(#(#arguments,)* #also))
    }

    /// Statements that call a function which takes the handle as `self`.
    pub(crate) fn on_value_of_handle(&self, function: &str) -> TokenStream {
        if self.is_method() {
            return self.on_handle(function);
        }
        let (path, span) = (&self.path, generated(self.path.span()));
        let function = format_ident!("{function}", span = span);
        // Through an alias, so that the compiler reports a missing type. Only a handle with entries of its
        // own has `clear`.
        quote_spanned!(span=> type __Handle = #path; let _ = __Handle::clear; __Handle {}.#function(__Handle::SITE))
    }

    fn is_method(&self) -> bool {
        self.owner().is_some()
    }

    /// For a method: the name of its type.
    pub(crate) fn owner(&self) -> Option<&syn::Ident> {
        self.path.segments.iter().nth_back(1).map(|owner| &owner.ident).filter(|name| is_type(name))
    }

    /// The descriptor of the cached function.
    pub(crate) fn site(&self) -> TokenStream {
        let (handle, span) = (self.handle(), generated(self.path.span()));
        if self.is_method() {
            quote_spanned!(span=> #handle __site())
        } else {
            quote_spanned!(span=> #handle SITE)
        }
    }

    /// The handle with the `::` or `.` before the name of its function. A free function has a struct beside
    /// it, a method has the function `<method>_cache` beside it.
    fn handle(&self) -> TokenStream {
        let path = &self.path;
        let segments: Vec<_> = path.segments.iter().collect();
        if let [before @ .., owner, method] = segments.as_slice()
            && is_type(&owner.ident)
        {
            let leading = &path.leading_colon;
            let handle = format_ident!("{}_cache", method.ident, span = method.ident.span());
            return quote!(#leading #(#before::)* #owner::#handle().);
        }
        // Written as a type, so that the compiler reports a missing type and not a missing module or crate.
        quote_spanned!(generated(path.span())=> <#path>::)
    }
}

/// Whether a segment of a path names a type: types begin with a capital letter.
pub(crate) fn is_type(ident: &syn::Ident) -> bool {
    ident.to_string().starts_with(char::is_uppercase)
}

/// Whether an expression uses `result`, the value that the function returns.
pub(crate) fn mentions_result(tokens: &impl ToTokens) -> bool {
    mentions(&tokens.to_token_stream(), "result")
}

/// The variable `result` in the expressions of the user.
pub(crate) fn result_name() -> syn::Ident {
    syn::Ident::new("result", Span::call_site())
}
