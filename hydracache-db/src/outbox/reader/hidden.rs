//! An outbox whose rows row-level security hides, or may hide.

use ::sqlx::Pool;
use hydracache_runtime::HydraCache;
use hydracache_runtime::bus_support::Finding;
use hydracache_runtime::db_support::{ProblemKind, problems_of, report};

use crate::error::{Context, DbError, DbErrorKind};
use crate::outbox::OutboxDatabase;
use crate::outbox::statement::Statement;

/// The policies for the reads of the current role, and whether each is known to pass all rows.
///
/// A condition without a column of the outbox has one result for all rows, and `query_to_xml` evaluates it.
/// That returns a text only if the query has a row, and needs no libxml for a row without columns.
///
/// An evaluation may fail, as for an unknown setting. So it leaves out the conditions that a read does not
/// evaluate either: those of other roles, and the alternatives to `true`. Unlike a read, it also needs the
/// right to use the schemas in the condition. `pg_depend` does not list a whole row, whose `varattno` is 0.
const POLICIES: &str = "
    with applying as materialized (
        select oid, polname, polpermissive, polqual::text as tree, pg_get_expr(polqual, polrelid) as condition
        from pg_policy
        where polrelid = 'hydracache_outbox'::regclass
            and polcmd in ('r', '*')
            and polqual is not null
            and exists (select from unnest(polroles) grantee where grantee = 0 or pg_has_role(grantee, 'usage')))
    select
        polname,
        polpermissive,
        case
            when condition = 'true' then true
            when polpermissive and exists (select from applying where polpermissive and condition = 'true') then false
            when strpos(tree, ':varattno 0 ') > 0 then false
            when strpos(tree, '{VAR ') > 0 and needs.column_of_outbox then false
            when needs.forbidden_schema then false
            else query_to_xml('select where ' || condition, true, true, '')::text <> ''
        end as passes_all
    from applying, lateral (
        select
            bool_or(refobjid = 'hydracache_outbox'::regclass and refobjsubid <> 0) as column_of_outbox,
            bool_or(deptype = 'n' and not has_schema_privilege(used.schema::regnamespace, 'usage')) as forbidden_schema
        from pg_depend, pg_identify_object(refclassid, refobjid, 0) used
        where classid = 'pg_policy'::regclass and objid = applying.oid) needs";

/// The SQL for [`State::restricted_role`](super::page::State::restricted_role).
///
/// The statement that reads the rows also finds out whether they are hidden, so a reader never moves past
/// rows that it could not see.
pub(super) fn restricted_role(reads_policies: bool) -> String {
    let may_hide_rows = if reads_policies {
        format!(
            "not (
                select coalesce(bool_or(polpermissive and passes_all) and bool_and(polpermissive or passes_all), false)
                from ({POLICIES}) policies)"
        )
    } else {
        "true".to_owned()
    };
    format!(
        "case when row_security_active('hydracache_outbox'::regclass::oid) and {may_hide_rows} \
         then quote_ident(current_user) end"
    )
}

/// Whether the role may look at the policies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Policies {
    Readable,
    /// A statement that mentions them would fail.
    Unreadable,
}

impl Policies {
    pub(super) async fn of<DB: OutboxDatabase>(pool: &Pool<DB>) -> ::sqlx::Result<Self> {
        let sql = "select
            (has_table_privilege('pg_policy', 'select') and has_table_privilege('pg_depend', 'select'))::text,
            null::text";
        let (answer, _) = DB::fetch_texts(pool, Statement::new(sql, [])).await?;
        Ok(if answer == "true" { Self::Readable } else { Self::Unreadable })
    }
}

/// A role cannot be sure that it reads all rows of the outbox. All names are quoted for SQL.
#[derive(Debug, Clone)]
pub(in crate::outbox) struct HiddenRows {
    role: String,
    cause: Cause,
}

#[derive(Debug, Clone)]
enum Cause {
    /// No permissive policy passes all rows.
    NoPolicy {
        free_name: String,
    },
    Restricted {
        policy: String,
    },
    UnreadablePolicies,
}

impl HiddenRows {
    /// Finds out why the rows may be hidden from this role.
    pub(super) async fn explain<DB: OutboxDatabase>(pool: &Pool<DB>, role: String) -> ::sqlx::Result<Self> {
        if Policies::of(pool).await? == Policies::Unreadable {
            return Ok(Self { role, cause: Cause::UnreadablePolicies });
        }
        // A policy that is named after its role does not collide with that of another reader. But the policy
        // that filters the rows may have that name.
        let sql = format!(
            "select
                quote_ident(case
                    when exists (select from pg_policy where polrelid = 'hydracache_outbox'::regclass and polname = current_user)
                    then current_user || '_all_rows'
                    else current_user::text end),
                (select quote_ident(min(polname::text)) from ({POLICIES}) policies where not polpermissive and not passes_all)"
        );
        let cause = match DB::fetch_texts(pool, Statement::new(sql, [])).await? {
            (_, Some(policy)) => Cause::Restricted { policy },
            (free_name, None) => Cause::NoPolicy { free_name },
        };
        Ok(Self { role, cause })
    }

    pub(in crate::outbox) fn finding(&self) -> Finding {
        let role = &self.role;
        let fix = match &self.cause {
            Cause::NoPolicy { free_name } => {
                format!("run `create policy {free_name} on hydracache_outbox to {role} using (true)`")
            }
            Cause::Restricted { policy } => format!(
                "limit the restrictive policy to other roles, or run `drop policy {policy} on hydracache_outbox`"
            ),
            Cause::UnreadablePolicies => {
                format!("let it check the policies: run `grant select on pg_policy, pg_depend to {role}`")
            }
        };
        Finding::new(
            format_args!(
                "row-level security hides rows of `hydracache_outbox` from the role `{role}`, or may do so"
            ),
            format_args!("{fix}"),
        )
    }

    pub(in crate::outbox) fn error(&self) -> DbError {
        DbError::new(DbErrorKind::Outbox, Context::of("read_outbox"), self.finding().to_string())
    }

    /// `reader` keeps the reports of a follower and a relay apart, whose roles may differ.
    pub(in crate::outbox) fn report(&self, reader: &str, caches: &[HydraCache]) {
        for problems in caches.iter().map(problems_of) {
            report!(problems, ProblemKind::HiddenOutbox, reader, finding = &self.finding());
        }
    }

    pub(in crate::outbox) fn withdraw(reader: &str, caches: &[HydraCache]) {
        for problems in caches.iter().map(problems_of) {
            problems.remove(ProblemKind::HiddenOutbox, reader);
        }
    }
}

/// The error for a table `hydracache_outbox_head` without a visible row.
pub(in crate::outbox) fn missing_head() -> DbError {
    let message = "the table `hydracache_outbox_head` is empty: run the outbox migrations again. If row-level \
                   security hides its row, add a policy to both outbox tables, as in \
                   `create policy app on hydracache_outbox_head to app using (true)`";
    DbError::new(DbErrorKind::Outbox, Context::of("read_outbox"), message)
}
