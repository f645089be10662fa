//! Ids whose text in PostgreSQL is not the text of their Rust value.
//!
//! The triggers report such an id in its usual text, and also as `KeySegment` writes each Rust type that a
//! driver decodes it into. Unlike the usual text, these spellings do not depend on the writer's session.

use std::any::type_name;
use std::borrow::Cow;
use std::sync::Arc;

use hydracache_runtime::{CacheEntity, KeySegment};

use super::text::identifier;
use super::{Triggers, column_tag};

/// The types that [`spellings`] knows.
const SPELLED_TYPES: &str = "'{bytea, bpchar, inet, date, timestamp, timestamptz}'::regtype[]";

/// The types of texts and integers, in which drivers store Rust enums. `citext` may be in any schema.
const TEXT_OR_INTEGER: &str = "id_type = any ('{int2, int4, int8, text, varchar, bpchar}'::regtype[]) \
                               or id_type = '\"char\"'::regtype or id_type::text like '%citext'";

/// What is known of the Rust type that holds a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum RustType {
    /// An integer, `bool` or `Uuid`. It has the text of each column that it can be decoded from.
    Primitive,
    /// A string, so it contains the database's text.
    Text,
    /// It is written as the integer, text or label that the database stores, see [`KeySegment::IS_PLAIN`].
    /// That says nothing of other columns: a newtype of `i32` may be stored as an interval.
    Plain,
    Other,
}

impl RustType {
    /// Goes by the name, because an id need not be `'static`.
    pub(super) fn of_id<E: CacheEntity>() -> Self {
        let primitives = ["i8", "i16", "i32", "i64", "u8", "u16", "u32", "u64", "bool", "uuid::Uuid"];
        let texts = [
            type_name::<str>(),
            type_name::<&str>(),
            type_name::<String>(),
            type_name::<Box<str>>(),
            type_name::<Arc<str>>(),
            type_name::<Cow<'_, str>>(),
        ];
        let name = type_name::<E::Id>();
        if primitives.contains(&name) {
            Self::Primitive
        } else if texts.contains(&name) {
            Self::Text
        } else if E::Id::IS_PLAIN {
            Self::Plain
        } else {
            Self::Other
        }
    }

    pub(super) fn of_tenant<E: CacheEntity>() -> Self {
        if E::IS_TENANT_PLAIN { Self::Plain } else { Self::Other }
    }

    /// The statement that reports the whole table with `cause` if the text of this type cannot be known for a
    /// column of the type `id_type`.
    fn report_if_unknown(self, cause: &str) -> String {
        // The stored value of an enum (`E`) need not be the name of its variant, and floats have several
        // texts. The other categories are arrays, times and intervals.
        let (may_hold_enum, categories) = match self {
            Self::Primitive | Self::Text => return String::new(),
            Self::Plain => ("false", "'A', 'D', 'T'"),
            Self::Other => (TEXT_OR_INTEGER, "'E', 'A', 'D', 'T'"),
        };
        format!(
            "            if {may_hold_enum} or id_type in ('float4'::regtype, 'float8'::regtype) then
                ids := null;
                cause := '{cause}';
            elsif id_type <> all ({SPELLED_TYPES}) and not {} then
                if (select typcategory in ({categories}) from pg_type where oid = id_type) then
                    ids := null;
                    cause := '{cause}';
                end if;
            end if;
",
            column_tag::has_same_text("id_type")
        )
    }
}

impl Triggers {
    /// Stores the further spellings of the variable `values` in `other_{values}`, escaped but for their
    /// colons. If a spelling cannot be known, it clears `ids`, which reports the whole table.
    ///
    /// Each write looks at the type, because a migration may change it without installing the triggers again.
    pub(super) fn collect_spellings(
        &self,
        values: &str,
        column: &str,
        rust_type: RustType,
        cause: &str,
    ) -> String {
        let value_in = |rows: &str| format!("{rows}.{}", identifier(column));
        let type_in = |rows| format!("(select {} from {rows} limit 1)", base_type(&value_in(rows)));
        let others = format!("other_{values}");
        let collect = self.collect(&others, [column], |rows| spellings(&value_in(rows)));
        let if_unknown = rust_type.report_if_unknown(cause);
        format!(
            "        if cardinality({values}) between 1 and {limit} then
            if tg_op = 'DELETE' then id_type := {old_type}; else id_type := {new_type}; end if;
            if id_type = any ({SPELLED_TYPES}) then
{collect}                {others} := array(
                    select unnest(of_row::text[]) from unnest({others}) of_row
                    except select replace(one, '%', '%25') from unnest({values}) one where one is not null);
            end if;
{if_unknown}            if array_position({others}, null) is not null then
                ids := null;
                cause := 'id_type';
            end if;
        end if;
",
            limit = self.limit,
            old_type = type_in("old_rows"),
            new_type = type_in("new_rows"),
        )
    }
}

/// `coalesce` turns a domain into its base type.
fn base_type(value: &str) -> String {
    format!("pg_typeof(coalesce({value}, null))")
}

/// The spellings of a value, as the text of an array. A null element stands for an unknown one.
///
/// The expression must parse for any column, so each branch converts the value through a text. `to_json`
/// writes dates in ISO format, whatever the `DateStyle` is.
fn spellings(value: &str) -> String {
    let base_type = base_type(value);
    let iso = format!("(to_json({value}) #>> '{{}}')");
    let bytes = of_bytes(&format!("concat({value})::bytea"));
    let date = of_moment(&format!("{iso}::timestamp"), "array[day]");
    let local = of_moment(&format!("{iso}::timestamp"), &times("", ""));
    let instant = of_moment(&format!("{iso}::timestamptz at time zone 'UTC'"), &times("Z", "+00"));
    // `concat` keeps the padding of `char(n)`, and leaves out the netmask of a single address.
    format!(
        "(case
                when {value} is null then null
                when {base_type} = 'bytea'::regtype then {bytes}
                when {base_type} = 'date'::regtype then {date}
                when {base_type} = 'timestamp'::regtype then {local}
                when {base_type} = 'timestamptz'::regtype then {instant}
                else array[replace(concat({value}) collate \"C\", '%', '%25')] end)::text"
    )
}

/// A slice of bytes, its debug output as SeaORM uses it, and the default text of PostgreSQL.
fn of_bytes(bytes: &str) -> String {
    format!(
        "(
                    select array[
                        concat(string_agg('%+' || get_byte(bytes, nth) || '%,', '' order by nth), '%-'),
                        concat('[', string_agg(get_byte(bytes, nth)::text, ', ' order by nth), ']'),
                        chr(92) || 'x' || encode(bytes, 'hex')]
                    from (select {bytes} as bytes) given
                    left join generate_series(0, length(bytes) - 1) nth on true
                    group by bytes)"
    )
}

/// Evaluates `texts` with the parts of a `timestamp`. Each library writes years beyond four digits in its own
/// way, so those are unknown.
fn of_moment(moment: &str, texts: &str) -> String {
    format!(
        "(
                    select case when moment >= '0001-01-01' and moment < '10000-01-01' then {texts} else '{{null}}' end
                    from (select {moment} as moment) given,
                        to_char(moment, 'YYYY-MM-DD') as formatted (day),
                        to_char(moment, '.US') micros,
                        rtrim(micros, '.0') fraction)"
    )
}

/// The texts of chrono, time, jiff, PostgreSQL and `SystemTime`, in this order.
fn times(zone_of_jiff: &str, zone_of_postgres: &str) -> String {
    let seconds =
        "(extract(epoch from date_trunc('second', moment))::bigint + micros::numeric)::numeric(21, 9)";
    format!(
        "array[
                        day || to_char(moment, ' HH24:MI:SS') || regexp_replace(micros, '[.]000000$|000$', ''),
                        day || to_char(moment, ' FMHH24:MI:SS') || coalesce(nullif(fraction, ''), '.0'),
                        day || 'T' || to_char(moment, 'HH24:MI:SS') || fraction || '{zone_of_jiff}',
                        day || to_char(moment, ' HH24:MI:SS') || fraction || '{zone_of_postgres}',
                        regexp_replace({seconds}::text, '[.]0+$', '') || 's']"
    )
}
