//! The options of a query policy.

use proc_macro2::{Ident, TokenStream};
use syn::ext::IdentExt;
use syn::parse::ParseStream;
use syn::{Expr, Path};

use super::refresh::Refresh;
use super::values::{Entity, read_jitter, read_preset, read_string, read_switch, read_tags};
use super::{Kind, call};
use crate::diagnostics::Errors;
use crate::parsing::duration_value::DurationValue;
use crate::parsing::literal_placeholders::refuse_in_value;
use crate::parsing::options::{Accepted, Given, read_list};
use crate::parsing::shared_options::read_crate;
use crate::parsing::values::read_expression;

/// The options whose values become a key or a tag.
const IN_KEYS_AND_TAGS: [&str; 7] =
    ["id", "collection", "key", "tag", "collection_tag", "global_tag", "tags"];

const REPEATABLE: [&str; 3] = ["tag", "collection_tag", "global_tag"];

/// The options of `query_cache_policy!`. The first three name one result, so a prepared query does not have
/// them.
const OPTIONS: [(&str, &str); 28] = [
    ("id", "id = user_id"),
    ("collection", "collection = \"users\""),
    ("key", "key = \"user-by-name:ada\""),
    ("entity", "entity = User"),
    ("name", "name = \"load-user\""),
    ("preset", "preset = read_mostly"),
    ("tag", "tag = \"tenant:7\""),
    ("tags", "tags = [\"tenant:7\", \"reports\"]"),
    ("collection_tag", "collection_tag = \"users\""),
    ("global_tag", "global_tag = \"deployments\""),
    ("ttl", "ttl = \"5m\""),
    ("ttl_secs", "ttl_secs = 60"),
    ("no_ttl", "no_ttl"),
    ("none_ttl", "none_ttl = \"10s\""),
    ("jitter", "jitter = 10"),
    ("refresh_ahead", "refresh_ahead = \"30s\""),
    ("refresh_ahead_secs", "refresh_ahead_secs = 30"),
    ("stale_while_revalidate", "stale_while_revalidate = \"10s\""),
    ("stale_while_revalidate_secs", "stale_while_revalidate_secs = 10"),
    ("stale_on_error", "stale_on_error = \"1h\""),
    ("stale_on_error_secs", "stale_on_error_secs = 3600"),
    ("stale_on_loader_error", "stale_on_loader_error = \"1h\""),
    ("retry_after", "retry_after = \"5s\""),
    ("load_timeout", "load_timeout = \"10s\""),
    ("wait_timeout", "wait_timeout = \"10s\""),
    ("soft_timeout", "soft_timeout = \"200ms\""),
    ("refresh", "refresh = refresh_policy"),
    ("crate", "crate = my_crate::hydracache_db"),
];

const QUERY: Accepted =
    Accepted { attribute: "query_cache_policy!", options: &OPTIONS, repeatable: &REPEATABLE };

const PREPARED: Accepted =
    Accepted { attribute: "prepared_query_policy!", options: OPTIONS.split_at(3).1, repeatable: &REPEATABLE };

#[derive(Debug, Default)]
pub(super) struct Policy {
    pub(super) name: Option<Expr>,
    pub(super) preset: Option<Ident>,
    pub(super) entity: Option<Entity>,
    pub(super) id: Option<Expr>,
    pub(super) collection: Option<Expr>,
    pub(super) key: Option<Expr>,
    /// Calls that add tags, in the order in which they are written.
    pub(super) tags: TokenStream,
    pub(super) ttl: Option<DurationValue>,
    pub(super) no_ttl: bool,
    pub(super) none_ttl: Option<DurationValue>,
    pub(super) jitter: Option<Expr>,
    pub(super) refresh: Refresh,
    /// The value of `crate`.
    pub(super) facade: Option<Path>,
    pub(super) given: Given,
    /// Whether there is an option with an invalid name. It may be one that seems to be missing.
    pub(super) has_unknown: bool,
}

impl Policy {
    pub(super) fn parse(tokens: TokenStream, kind: Kind, errors: &mut Errors) -> Self {
        let accepted = match kind {
            Kind::Query => QUERY,
            Kind::Prepared => PREPARED,
        };
        let mut policy = Self::default();
        read_list(tokens, &accepted, errors, |input, errors| {
            if kind == Kind::Prepared {
                refuse_single_result(input)?;
            }
            policy.read_option(&accepted, input, errors)
        });
        policy
    }

    fn read_option(
        &mut self,
        accepted: &Accepted,
        input: ParseStream<'_>,
        errors: &mut Errors,
    ) -> syn::Result<()> {
        let option = self.given.read_name(accepted, input, errors);
        self.has_unknown |= option.is_err();
        let option = option?;
        if option.name == "no_ttl" {
            self.no_ttl = read_switch(&option, input)?;
            return Ok(());
        }
        option.read_equals(input)?;
        let string = || read_string(input, &option.takes("a string or an expression"));
        let expression = |what: &str| read_expression(input, &option.takes(what));
        if IN_KEYS_AND_TAGS.contains(&option.name)
            && let Ok(value) = input.fork().parse()
        {
            refuse_in_value(&value)?;
        }
        match option.name {
            "name" => self.name = Some(string()?),
            "preset" => self.preset = Some(read_preset(&option, input)?),
            "entity" => self.entity = Some(Entity::read(&option, input)?),
            "id" => self.id = Some(expression("an expression")?),
            "collection" => self.collection = Some(string()?),
            "key" => self.key = Some(string()?),
            "tag" | "collection_tag" | "global_tag" => self.tags.extend(call(option.name, &string()?)),
            "tags" => self.tags.extend(read_tags(&option, input, errors)?),
            "ttl" => self.ttl = Some(DurationValue::new(expression("a duration")?)?),
            "ttl_secs" => {
                self.ttl = Some(DurationValue::of_seconds(expression("a number of seconds")?, option.name)?);
            }
            "none_ttl" => self.none_ttl = Some(DurationValue::new(expression("a duration")?)?),
            "jitter" => self.jitter = Some(read_jitter(&option, input)?),
            "crate" => self.facade = Some(read_crate(&option, input)?),
            "refresh" => self.refresh.policy = Some(expression("a `RefreshPolicy`")?),
            _ => self.refresh.read(&option, expression("a duration")?, errors)?,
        }
        Ok(())
    }
}

/// Explains why a prepared query does not have the options that name a single result.
fn refuse_single_result(input: ParseStream<'_>) -> syn::Result<()> {
    let Ok(option) = input.fork().call(Ident::parse_any) else { return Ok(()) };
    let message = match option.to_string().as_str() {
        "id" => "a prepared query gets its id in `load_id(id, ..)`: remove `id` here",
        "key" => {
            "a prepared query makes its key from `entity` and the id: remove `key`, or use `query_cache_policy!`"
        }
        "collection" => {
            "a prepared query loads one entity: write `collection_tag = ..` to invalidate it with its collection, or use \
             `query_cache_policy!` to load the whole collection"
        }
        _ => return Ok(()),
    };
    Err(syn::Error::new(option.span(), message))
}
