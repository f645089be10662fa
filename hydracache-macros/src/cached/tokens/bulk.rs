//! Bulk functions (`bulk = ids`): the argument with the keys, and one call that loads all missing keys.

use proc_macro2::TokenStream;
use quote::{quote, quote_spanned};
use syn::spanned::Spanned;
use syn::{FnArg, Ident, Receiver, ReceiverKind, Type};

use crate::cached::args::{Args, OnNone};
use crate::cached::signature::Signature;
use crate::cached::tokens::{Expansion, runtime_at};
use crate::diagnostics::{generated, spelled};
use crate::parsing::target::Target;
use crate::parsing::types::type_argument;

/// The argument that holds the keys.
#[derive(Debug)]
pub(crate) struct Bulk {
    pub(crate) name: Ident,
    /// The type of one key.
    pub(crate) key: Type,
    /// Whether the function takes a reference to all of them.
    pub(super) borrowed: bool,
}

impl Bulk {
    pub(crate) fn of(args: &Args, signature: &Signature) -> Option<Self> {
        let name = args.bulk.as_ref()?;
        let argument = signature.arguments.iter().find(|argument| argument.name == *name)?;
        let (inside, borrowed) = match &argument.ty {
            Type::Reference(reference) => (&*reference.elem, true),
            ty => (ty, false),
        };
        let key = match inside {
            Type::Slice(slice) if borrowed => (*slice.elem).clone(),
            ty => type_argument(ty, "Vec")?.clone(),
        };
        Some(Self { name: argument.name.clone(), key, borrowed })
    }
}

/// Statements before all loads of a call, before each of them, and inside its future.
#[derive(Default)]
struct Passing {
    before: TokenStream,
    for_each_load: TokenStream,
    in_load: TokenStream,
}

impl Expansion<'_> {
    /// Look all keys up, and load those that are missing.
    pub(crate) fn bulk_call(&self, bulk: &Bulk) -> TokenStream {
        let span = self.output_span();
        let (runtime, returned) = (runtime_at(span), &self.returned);
        let Bulk { name, key, borrowed } = bulk;
        let (entry, error_cloner, form, site) =
            (self.entry_of_one(), self.error_cloner(), self.form(key), self.site());
        let (holds, entry) = self.unless_in_transaction(entry);
        let pools = self.let_pools();
        let look = self.on_pools().map(|on_pools| quote_spanned!(span=> let __look = __look #on_pools;));
        let Passing { before, for_each_load, in_load } = self.passing_to_loads(name);
        let names = self.signature.arguments.iter().map(|argument| &argument.name);
        let this = self.signature.item.sig.receiver().map(|receiver| &receiver.self_token);
        let this = this.map(|this| quote!(#this,));
        let body = self.body_path();
        let held = borrowed.then(|| quote_spanned!(span=> let #name = &#name;));
        let call = self.trusted(quote_spanned!(span=> #body(#this #(#names),*)));
        let limits = self.args.batch.map(|max_keys| {
            let window = u64::try_from(self.args.batch_window.unwrap_or_default().as_nanos()).unwrap_or(u64::MAX);
            quote_spanned!(span=> #runtime::Batching { max_keys: #max_keys, window: #runtime::Duration::from_nanos(#window) },)
        });
        let movable = self.args.batch.map(|_| self.movable(bulk)).into_iter();
        let (function, called) = if self.signature.is_async() {
            (
                if self.args.batch.is_some() { quote!(load_in_batch) } else { quote!(load_many) },
                quote_spanned!(span=> async move { #held #in_load #call.await }),
            )
        } else {
            (quote!(load_many_blocking), quote_spanned!(span=> { #held #call }))
        };
        // The type of the loader's future.
        let loading = self.signature.is_async().then(|| quote!(_)).into_iter();
        let all = if *borrowed {
            quote_spanned!(generated(key.span())=> #runtime::keys_of::<#key>(#name))
        } else {
            quote!(#name)
        };
        let (renew, caches_absence) = (self.renewal(bulk), self.caches_absence());
        let prepare = quote_spanned! {span=>
            #holds
            #pools
            #before
            let __keys: #runtime::Vec<#key> = #all;
            let __bulk = #runtime::Bulk {
                keys: __keys,
                entry: |#name: &#key, __look: #runtime::Look| { let _ = #name; #look #entry },
                renew: #renew,
                caches_absence: #caches_absence,
                error_cloner: { use #runtime::probes::*; #error_cloner },
                site: #site,
            };
        };
        let loading = quote_spanned! {span=>
            #runtime::#function::<#returned, _, _, _ #(, #loading)*>(#limits __bulk, #form, |#name: #runtime::Vec<#key>| {
                #for_each_load
                #called
            } #(, #movable)*)
        };
        let loaded = if self.signature.is_async() { quote_spanned!(span=> #loading.await) } else { loading };
        if before.is_empty() {
            return quote_spanned!(span=> #prepare #loaded);
        }
        // Before the edition 2024, the last expression would borrow the lenders for too long.
        quote_spanned!(span=> #prepare let __loaded = #loaded; __loaded)
    }

    /// `one` of the handle: a call with one key, which returns its value.
    pub(super) fn one(&self, bulk: &Bulk) -> TokenStream {
        let span = generated(self.signature.span());
        let (runtime, returned) = (runtime_at(span), &self.returned);
        let mut signature = self.plain_signature(&Ident::new("one", span));
        let mut name = bulk.name.clone();
        let inputs = signature.inputs.iter_mut().filter_map(|input| match input {
            FnArg::Typed(typed) => Some(typed),
            FnArg::Receiver(_) => None,
        });
        for (typed, argument) in inputs.zip(&self.signature.arguments).filter(|(_, it)| it.name == bulk.name)
        {
            (*typed.ty, name) = (bulk.key.clone(), self.passing(argument));
        }
        let signature =
            self.as_handle_function(signature, &quote_spanned!(span=> #runtime::OneOf<#returned>));
        let (and, call) = (bulk.borrowed.then(|| quote!(&)), self.plain_call());
        let site = self.site();
        let keys = quote_spanned!(span=> let #name = #and #runtime::Vec::from([#name]););
        let body = self.outside(if self.signature.is_async() {
            quote_spanned!(span=> async move { #keys let __all = #runtime::for_one_key(#site, #call).await; #runtime::one::<#returned>(__all) })
        } else {
            quote_spanned!(span=> #keys #runtime::one::<#returned>(#runtime::for_one_key_blocking(#site, move || #call)))
        });
        let allowed = self.allows_deprecated();
        quote_spanned! {span=>
            /// The value of one key; `None` if the function leaves it out.
            #[inline] #allowed pub #signature { #body }
        }
    }

    /// Whether `none` is about the keys that the function leaves out.
    fn caches_absence(&self) -> TokenStream {
        let (span, value) = (self.output_span(), self.value_type());
        let runtime = runtime_at(span);
        if matches!(self.args.none, None | Some(OnNone::Skip)) {
            return quote!(false);
        }
        quote_spanned! {span=> {
            use #runtime::probes::*;
            (&&#runtime::OptionProbe::<#value>(#runtime::PhantomData)).__none_test().is_none()
        }}
    }

    /// The statement that asks the connections, and `entry` for a call that may have to bypass the cache.
    fn unless_in_transaction(&self, entry: TokenStream) -> (TokenStream, TokenStream) {
        let span = self.output_span();
        let Some(condition) = self.condition() else { return (TokenStream::new(), entry) };
        (
            quote_spanned!(span=> let __holds = #condition;),
            quote_spanned!(span=> let __look = __look.when(__holds); ({ #entry }).when(__holds)),
        )
    }

    /// How the arguments besides `keys` reach each load of a call. They are cloned, and connections are lent.
    fn passing_to_loads(&self, keys: &Ident) -> Passing {
        let mut passing = Passing::default();
        for argument in self.signature.arguments.iter().filter(|argument| argument.name != *keys) {
            let (name, span) = (&argument.name, generated(argument.ty.span()));
            let runtime = runtime_at(self.output_span());
            if !argument.is_exclusive() {
                passing.for_each_load.extend(quote_spanned!(span=> let #name = #runtime::again(&#name);));
            } else if self.signature.is_async() {
                passing.before.extend(quote_spanned!(span=> let #name = &#runtime::Lender::new(#name);));
                passing.in_load.extend(quote_spanned!(span=> let #name = &mut **#name.lock().await;));
            } else {
                passing.for_each_load.extend(quote_spanned!(span=> let #name = &mut *#name;));
            }
        }
        passing
    }

    /// How a bulk function returns its values: as a map or as a list.
    fn form(&self, key: &Type) -> TokenStream {
        let span = self.output_span();
        let runtime = runtime_at(span);
        let Some(by) = &self.args.by else {
            let all = self.part_of_output("Value");
            return quote_spanned!(span=> #runtime::map::<#key, #all>());
        };
        let value = self.value_type();
        quote_spanned!(generated(by.span())=> #runtime::list(
            |__value: &#value| #runtime::of_value::<_, #key>(__value, #by)
        ))
    }

    /// The entry of one key. With the option `entries`, it belongs to the function named there.
    fn entry_of_one(&self) -> TokenStream {
        if let Some(target) = &self.args.entries {
            let instance = self.instance_for(target).into_iter();
            return target
                .on_handle_with("in_bulk", &quote_spanned!(self.output_span()=> __look #(, #instance)*));
        }
        let mode = self.mode();
        self.entry_in_bulk(Some(&quote_spanned!(self.output_span()=> ::<_, #mode>)), None)
    }

    /// If `target` is a method: the instance for its conditions, as an `Option`.
    fn instance_for(&self, target: &Target) -> Option<TokenStream> {
        let (span, of_target) = (self.output_span(), target.owner()?);
        let runtime = runtime_at(span);
        let is_own = of_target == "Self"
            || self.signature.owner.as_ref().is_some_and(|it| *of_target == spelled(&it.ty));
        Some(match self.signature.item.sig.receiver() {
            Some(Receiver { kind: ReceiverKind::Reference(..), self_token, .. }) if is_own => {
                quote_spanned!(span=> #runtime::Some(#self_token))
            }
            _ => quote_spanned!(span=> #runtime::None),
        })
    }

    /// The marker type for async or blocking functions: `Awaited` or `Blocking`.
    pub(crate) fn mode(&self) -> TokenStream {
        let span = self.output_span();
        let mode = Ident::new(if self.signature.is_async() { "Awaited" } else { "Blocking" }, span);
        let runtime = runtime_at(span);
        quote_spanned!(span=> #runtime::#mode)
    }

    /// The entry of one key of this function. `__look` tells what to look for. `types` are the
    /// type arguments, where the compiler cannot infer them. `holds` are the conditions of the function.
    pub(crate) fn entry_in_bulk(
        &self,
        types: Option<&TokenStream>,
        holds: Option<TokenStream>,
    ) -> TokenStream {
        let (span, patterns, entries) = (self.output_span(), self.before_cache(), self.entries());
        let when = holds.as_ref().map(|_| quote_spanned!(span=> .when_known(__holds)));
        let holds = holds.map(|holds| self.let_holds(&holds, span));
        let (key, options) = (self.key(), self.options());
        quote_spanned!(span=> #holds #patterns #entries #when.in_bulk #types(__look, #key, || #options))
    }
}
