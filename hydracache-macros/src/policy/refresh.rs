//! The options of a policy for refreshes, stale values and timeouts. Together they are one `RefreshPolicy`.

use proc_macro2::{Span, TokenStream};
use quote::quote;
use syn::{Expr, Ident};

use super::call;
use crate::cached::rules::refresh::{
    RETRY_AFTER_WITHOUT_STALE, SOFT_TIMEOUT_TOO_LONG, SOFT_TIMEOUT_WITHOUT_STALE,
};
use crate::crate_path::Facade;
use crate::diagnostics::Errors;
use crate::parsing::duration::SpannedDuration;
use crate::parsing::duration_value::DurationValue;
use crate::parsing::options::OptionName;

#[derive(Debug, Default)]
pub(super) struct Refresh {
    /// A complete `RefreshPolicy`, instead of the single options.
    pub(super) policy: Option<Expr>,
    settings: Vec<Setting>,
}

/// One option.
#[derive(Debug)]
struct Setting {
    option: Ident,
    /// The method of `RefreshPolicy` that sets it.
    method: &'static str,
    duration: DurationValue,
}

/// A policy has no option `stale_if` of its own.
const ONLY_OUTAGES: &str = "if an error can be an answer such as \"not allowed\", move these options into \
    `refresh = RefreshPolicy::new()`, and add its `stale_if`";

const STALE_ON_ERROR: &str = "stale_on_loader_error";
const WINDOWS: [&str; 3] = ["refresh_ahead", "stale_while_revalidate", STALE_ON_ERROR];

/// The method for an option, and whether the value is in seconds.
fn method_of(option: &'static str) -> (&'static str, bool) {
    let (method, is_in_seconds) = match option.strip_suffix("_secs") {
        Some(method) => (method, true),
        None => (option, false),
    };
    (if method == "stale_on_error" { STALE_ON_ERROR } else { method }, is_in_seconds)
}

impl Refresh {
    pub(super) fn read(&mut self, option: &OptionName, value: Expr, errors: &mut Errors) -> syn::Result<()> {
        let (method, is_in_seconds) = method_of(option.name);
        if let Some(other) = self.get(method).filter(|other| other.option != option.name) {
            let message =
                format!("`{}` and `{}` set the same value: remove one of them", other.option, option.name);
            errors.on(&option.ident, message);
        }
        let duration = if is_in_seconds {
            DurationValue::of_seconds(value, option.name)?
        } else {
            DurationValue::new(value)?
        };
        self.settings.push(Setting { option: option.ident.clone(), method, duration });
        Ok(())
    }

    fn get(&self, method: &str) -> Option<&Setting> {
        self.settings.iter().find(|setting| setting.method == method)
    }

    fn literal(&self, method: &str) -> Option<SpannedDuration> {
        self.get(method)?.duration.literal()
    }

    /// The `RefreshPolicy` as an expression, if any option is given.
    pub(super) fn emit(&self, database: &Facade) -> Option<TokenStream> {
        if let Some(policy) = &self.policy {
            return Some(quote!(#policy));
        }
        let calls = self.settings.iter().map(|Setting { method, duration, .. }| call(method, duration));
        (!self.settings.is_empty()).then(|| quote!(#database::RefreshPolicy::new() #(#calls)*))
    }

    /// Checks for options that contradict each other. `policy` is the place of the option `refresh`.
    pub(super) fn check(
        &self,
        policy: Option<Span>,
        ttl: Option<SpannedDuration>,
        has_no_ttl: bool,
        errors: &mut Errors,
    ) {
        if let (Some(span), Some(first)) = (policy, self.settings.first()) {
            let message = format!(
                "`refresh` replaces `{}`: set that in the `RefreshPolicy`, or remove `refresh`",
                first.option
            );
            errors.at(span, message);
            return;
        }
        if let (Some(ahead), Some(ttl)) = (self.literal("refresh_ahead"), ttl)
            && ahead.value >= ttl.value
        {
            errors.at(ahead.span, "`refresh_ahead` must be shorter than the `ttl`");
        }
        if let (Some(soft), Some(load)) = (self.literal("soft_timeout"), self.literal("load_timeout"))
            && soft.value >= load.value
        {
            errors.at(soft.span, SOFT_TIMEOUT_TOO_LONG);
        }
        if let (Some(soft), None) = (self.get("soft_timeout"), self.get(STALE_ON_ERROR)) {
            errors.on(&soft.option, format!("{SOFT_TIMEOUT_WITHOUT_STALE}; {ONLY_OUTAGES}"));
        }
        let windows: Vec<&Setting> = WINDOWS.into_iter().filter_map(|window| self.get(window)).collect();
        if let (Some(retry), true) = (self.get("retry_after"), windows.is_empty()) {
            errors.on(&retry.option, format!("{RETRY_AFTER_WITHOUT_STALE}; {ONLY_OUTAGES}"));
        }
        for Setting { option, .. } in windows.into_iter().filter(|_| has_no_ttl) {
            let message =
                format!("`{option}` needs a time to live, and `no_ttl` removes it: remove one of the two");
            errors.on(option, message);
        }
    }
}
