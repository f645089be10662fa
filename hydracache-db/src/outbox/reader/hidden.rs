//! An outbox that looks empty, because row-level security hides its rows.

use hydracache_runtime::HydraCache;
use hydracache_runtime::bus_support::Finding;
use hydracache_runtime::db_support::{ProblemKind, problems_of, report};

use crate::error::{Context, DbError, DbErrorKind};

/// No policy lets a role read the outbox.
#[derive(Debug, Clone)]
pub(in crate::outbox) struct HiddenRows {
    /// Quoted for SQL.
    pub(super) role: String,
}

impl HiddenRows {
    pub(in crate::outbox) fn finding(&self) -> Finding {
        let role = &self.role;
        Finding::new(
            format_args!("row-level security hides the rows of `hydracache_outbox` from the role `{role}`"),
            // A policy that is named after its role does not collide with that of another reader.
            format_args!("run `create policy {role} on hydracache_outbox to {role} using (true)`"),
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
