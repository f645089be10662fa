//! What one statement returns: the state of the outbox, and some of its rows.

use crate::outbox::statement::PageColumns;
use crate::outbox::{OutboxKind, OutboxRecord};

/// From where a page is read.
#[derive(Debug, Clone, Copy)]
pub(super) struct Cursor<'a> {
    /// The position of the last complete pass. `None` reads no rows.
    pub(super) from: Option<&'a str>,
    /// The position at which this pass ends. `None` for its first page, which decides it.
    pub(super) to: Option<&'a str>,
    /// The position and the id of the last row of the last pass with rows.
    pub(super) last: (i64, i64),
    /// The position and the id of the last row of the previous page.
    pub(super) after: (i64, i64),
    /// See [`Floor`](super::floor::Floor).
    pub(super) floor: i64,
    /// See [`State::restricted_role`].
    pub(super) reads_policies: bool,
}

/// The state of the outbox when a page was read.
#[derive(Debug, Clone)]
pub(super) struct State {
    /// Where a reader continues that has read everything up to now. In PostgreSQL a snapshot, else a number.
    pub(super) position: String,
    /// The highest position of a row that was deleted.
    pub(super) trimmed: i64,
    /// A random text that was created together with the outbox.
    pub(super) epoch: String,
    /// Identifies the server, if the statement has asked for it.
    pub(super) server: Option<String>,
    /// In MySQL: there are committed rows that have no position yet. In PostgreSQL: the server is a standby.
    pub(super) is_unsettled: bool,
    /// When the row [`Cursor::last`] was written. `None` if the row does not exist.
    pub(super) last_written: Option<String>,
    /// The role of the reader, if row-level security applies to it. With [`Cursor::reads_policies`], only if
    /// the policies may hide a row.
    pub(super) restricted_role: Option<String>,
}

/// One outbox row.
#[derive(Debug, Clone)]
pub(in crate::outbox) struct Row {
    pub(in crate::outbox) id: i64,
    /// In PostgreSQL the id of the transaction.
    pub(super) position: i64,
    /// When the row was written, as text.
    pub(super) written: String,
    /// The content, or the kind if this version does not know it.
    pub(in crate::outbox) record: Result<OutboxRecord, String>,
}

impl Row {
    /// The position and the id.
    pub(super) fn place(&self) -> (i64, i64) {
        (self.position, self.id)
    }
}

/// Separates the columns. `None` if there is no state, because a table is empty.
pub(super) fn page(columns: Vec<PageColumns>) -> Option<(State, Vec<Row>)> {
    let mut rows = Vec::with_capacity(columns.len());
    let mut state = None;
    for columns in columns {
        let (
            position,
            trimmed,
            epoch,
            server,
            unsettled,
            last_written,
            restricted_role,
            id,
            kind,
            cache,
            name,
            collection,
            origin,
            at,
            written,
        ) = columns;
        state.get_or_insert(State {
            position,
            trimmed,
            epoch,
            server,
            is_unsettled: unsettled != 0,
            last_written,
            restricted_role,
        });
        if let (Some(id), Some(position)) = (id, at) {
            let kind = kind.unwrap_or_default();
            let record = match OutboxKind::parse(&kind) {
                Some(kind) => {
                    Ok(OutboxRecord { kind, cache, name: name.unwrap_or_default(), collection, origin })
                }
                None => Err(kind),
            };
            rows.push(Row { id, position, written: written.unwrap_or_default(), record });
        }
    }
    Some((state?, rows))
}
