//! How far a reader has read.

use crate::outbox::Dialect;

/// How many transaction ids a reader goes back after its connection broke.
///
/// When PostgreSQL recovers from a crash, it may use the latest ids again: those of transactions that had not
/// reached the disk. Reading rows twice does no harm.
const REWIND: i64 = 1000;

/// How far a reader has read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Position {
    /// All rows up to this number.
    Number(i64),
    /// In PostgreSQL: the rows of all transactions that had ended in this snapshot.
    Snapshot {
        /// The text form: `oldest:next:` and a list of those in between that had not ended.
        text: String,
        /// No older transaction was running.
        oldest: i64,
        /// The id of the next transaction.
        next: i64,
    },
}

impl Position {
    /// Parses the text form. On a standby of PostgreSQL, the snapshot does not say which transactions are
    /// running, so the position is before the oldest one.
    pub(super) fn new(dialect: Dialect, text: &str, is_standby: bool) -> Self {
        let number = |text: Option<&str>| text.and_then(|text| text.parse().ok()).unwrap_or_default();
        if dialect != Dialect::Postgres {
            return Self::Number(number(Some(text)));
        }
        let mut parts = text.split(':');
        let (oldest, next) = (number(parts.next()), number(parts.next()));
        if is_standby { Self::before(oldest) } else { Self::Snapshot { text: text.to_owned(), oldest, next } }
    }

    /// Everything before a transaction.
    pub(super) fn before(transaction: i64) -> Self {
        Self::Snapshot {
            text: format!("{transaction}:{transaction}:"),
            oldest: transaction,
            next: transaction,
        }
    }

    pub(super) fn text(&self) -> String {
        match self {
            Self::Number(number) => number.to_string(),
            Self::Snapshot { text, .. } => text.clone(),
        }
    }

    /// Whether a row at `position` may not have been read yet.
    pub(super) fn may_lack(&self, position: i64) -> bool {
        match self {
            Self::Number(number) => position > *number,
            Self::Snapshot { oldest, .. } => position >= *oldest,
        }
    }

    /// Whether a row at `position` is sure to have been read.
    pub(super) fn has_read(&self, position: i64) -> bool {
        match self {
            Self::Number(number) => position <= *number,
            Self::Snapshot { next, .. } => position < *next && self.running().all(|id| id != position),
        }
    }

    /// Whether all rows up to `other` have been read.
    pub(super) fn includes(&self, other: &Self) -> bool {
        !self.is_earlier_than(other) && self.running().all(|id| !other.has_read(id))
    }

    /// The transactions that had not ended.
    fn running(&self) -> impl Iterator<Item = i64> {
        let list = if let Self::Snapshot { text, .. } = self { text.rsplit(':').next() } else { None };
        list.unwrap_or_default().split(',').filter_map(|id| id.parse().ok())
    }

    /// Whether this position is in an earlier state of the database than `other`.
    pub(super) fn is_earlier_than(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Number(this), Self::Number(other))
            | (Self::Snapshot { next: this, .. }, Self::Snapshot { next: other, .. }) => this < other,
            _ => true,
        }
    }

    /// The position from which to continue after the connection broke.
    pub(super) fn rewound(&self) -> Self {
        match self {
            Self::Number(_) => self.clone(),
            // The first ids are those of the server itself.
            Self::Snapshot { oldest, .. } => Self::before((oldest - REWIND).max(3)),
        }
    }
}
