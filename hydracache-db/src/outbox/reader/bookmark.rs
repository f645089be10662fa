//! [`Bookmark`]: how far a reader has read, in a form that another process can continue from.

use std::fmt;

use super::page::Row;
use super::position::Position;
use crate::outbox::Dialect;

/// A position, and a row before it. If the database no longer has that row, it was restored since.
#[derive(Debug, Clone)]
pub(in crate::outbox) struct Bookmark {
    pub(super) position: Position,
    pub(super) last: Option<Row>,
}

impl Bookmark {
    /// Reads what `Display` has written. `None` for any other text.
    pub(in crate::outbox) fn parse(dialect: Dialect, text: &str) -> Option<Self> {
        let mut lines = text.lines();
        let written = lines.next()?;
        let position = Position::new(dialect, written, false);
        let is_plain = written.bytes().all(|byte| byte.is_ascii_digit() || b":,".contains(&byte));
        (is_plain && !written.is_empty() && position.text() == written).then_some(())?;
        let mut number = || lines.next()?.parse().ok();
        let last = number().zip(number()).zip(lines.next()).map(|((position, id), written)| Row {
            id,
            position,
            written: written.to_owned(),
            record: Err(String::new()),
        });
        Some(Self { position, last })
    }

    pub(in crate::outbox) fn has_read(&self, row: &Row) -> bool {
        self.position.has_read(row.position)
    }

    pub(in crate::outbox) fn includes(&self, other: &Self) -> bool {
        self.position.includes(&other.position)
    }

    /// Keeps the row of an earlier bookmark, if this one has none.
    pub(in crate::outbox) fn after(self, earlier: Option<&Self>) -> Self {
        Self { last: self.last.or_else(|| earlier?.last.clone()), ..self }
    }
}

impl fmt::Display for Bookmark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.position.text())?;
        self.last.as_ref().map_or(Ok(()), |row| write!(f, "\n{}\n{}\n{}", row.position, row.id, row.written))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn snapshot(text: &str) -> Bookmark {
        Bookmark::parse(Dialect::Postgres, text).unwrap()
    }

    #[test]
    fn a_bookmark_is_read_as_it_was_written() {
        for (dialect, text) in
            [(Dialect::Postgres, "5:9:5,7\n6\n1\n2026-01-02 03:04:05+00"), (Dialect::Sqlite, "12")]
        {
            assert_eq!(Bookmark::parse(dialect, text).unwrap().to_string(), text);
        }
        for text in ["", "x", "5:9:"] {
            assert!(Bookmark::parse(Dialect::MySql, text).is_none(), "{text}");
        }
    }

    #[test]
    fn a_snapshot_lacks_the_transactions_that_were_running() {
        let read: Vec<_> = (4..10).filter(|id| snapshot("5:9:5,7").position.has_read(*id)).collect();
        assert_eq!(read, [4, 6, 8]);
        assert!(
            snapshot("5:9:5").includes(&snapshot("5:9:5,7"))
                && snapshot("5:9:5,7").includes(&snapshot("5:7:5"))
        );
        assert!(
            !snapshot("5:9:5,7").includes(&snapshot("5:9:5"))
                && !snapshot("8:8:").includes(&snapshot("5:9:5"))
        );
    }
}
