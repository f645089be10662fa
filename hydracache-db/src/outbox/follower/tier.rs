//! What a follower does for a second tier, which other processes share.
//!
//! A checkpoint in the tier says up to where the outbox has been applied there. The first follower that reads
//! a later row applies it to the tier and moves the checkpoint. The others apply it to their memory only.
//!
//! A follower that starts, or has missed something, *joins*: it applies the rows after the checkpoint. Until
//! then its cache does not read the tier. Only if nobody knows those rows is the tier emptied.
//!
//! The others wait for that first follower for at most two seconds. So a write invalidates a shared value
//! once, or twice if the writer also invalidates it directly. A follower may apply a row again if it reads
//! from a standby, or reads more than 1,000 rows at once.

use std::time::{Duration, Instant};

use ::sqlx::Pool;
use hydracache_runtime::db_support::{self, Checkpoint, TierPause, Turn, is_same_cache, masked};
use hydracache_runtime::{CacheResult, HydraCache};

use crate::error::{Context, DbError, Result};
use crate::outbox::reader::{Bookmark, Found, Reader, Row};
use crate::outbox::targets::{Reach, Targets, TierWrites};
use crate::outbox::{OutboxDatabase, OutboxKind};

/// How often the checkpoint moves without new rows, so that it does not fall behind deleted ones.
const MOVE_EVERY: Duration = Duration::from_secs(10);

/// The outbox, as a follower sees it at the moment.
pub(super) struct Outbox<'a, DB: OutboxDatabase> {
    pub(super) pool: &'a Pool<DB>,
    pub(super) reader: &'a Reader,
    pub(super) targets: &'a Targets,
    /// Changes with the database in ways that no row reports.
    pub(super) state: &'a str,
    /// The time limit of each statement.
    pub(super) limit: Duration,
}

/// The second tier of one cache.
pub(super) struct SharedTier {
    cache: HydraCache,
    checkpoint: Checkpoint,
    /// The tier has all rows up to the position of the follower.
    has_joined: bool,
    pause: Option<TierPause>,
    /// The database has lost commits or replaced a column, so the checkpoint proves nothing.
    must_flush: bool,
    moved_at: Instant,
}

/// What a follower does for a tier with one page of rows.
#[derive(Default)]
pub(super) struct Share {
    is_used: bool,
    /// The rows that the tier has.
    done: Option<Bookmark>,
    turn: Option<Turn>,
}

impl SharedTier {
    /// `None` if the cache has no second tier. It does not read it until the follower has joined.
    pub(super) fn new(cache: &HydraCache) -> Option<Self> {
        let checkpoint = db_support::checkpoint(cache, "")?;
        let (cache, pause) = (cache.clone(), Some(checkpoint.pause()));
        Some(Self {
            cache,
            checkpoint,
            has_joined: false,
            pause,
            must_flush: false,
            moved_at: Instant::now(),
        })
    }

    pub(super) fn is_of(&self, cache: &HydraCache) -> bool {
        is_same_cache(&self.cache, cache)
    }

    pub(super) fn has_joined(&self) -> bool {
        self.has_joined
    }

    /// After a broken connection: the database may have crashed, and may use positions again.
    pub(super) fn leave(&mut self) {
        self.has_joined = false;
    }

    /// Call it before rows are left out or applied to the memory alone, which the tier may lack.
    pub(super) fn distrust(&mut self, must_flush: bool) {
        self.leave();
        self.must_flush |= must_flush;
        self.pause.get_or_insert_with(|| self.checkpoint.pause());
    }

    /// Brings the tier up to the end of the outbox, and lets the cache read it.
    pub(super) async fn join<DB: OutboxDatabase>(&mut self, outbox: &Outbox<'_, DB>) {
        match self.try_join(outbox).await {
            Ok(()) => (self.has_joined, self.pause, self.must_flush) = (true, None, false),
            Err(error) => self.failed(&error),
        }
    }

    async fn try_join<DB: OutboxDatabase>(&mut self, outbox: &Outbox<'_, DB>) -> Result<()> {
        let of_tier = |error| DbError::from_cache(Context::of("follow"), error);
        let name = [&outbox.reader.identity(), outbox.state, &outbox.targets.description(&self.cache)];
        if let Some(checkpoint) = db_support::checkpoint(&self.cache, &name.join("\n")) {
            self.checkpoint = checkpoint;
        }
        let turn = self.checkpoint.take_turn().await.map_err(of_tier)?;
        let stored = turn.position().and_then(|text| Bookmark::parse(DB::DIALECT, text));
        let reached = self.apply_after(stored.filter(|_| !self.must_flush), outbox).await?;
        let position = reached.map(|reached| reached.to_string());
        self.checkpoint.finish(turn, position.as_deref()).await.map_err(of_tier)
    }

    /// Applies the rows after a bookmark, or a flush if they are not known. Returns how far that reaches.
    async fn apply_after<DB: OutboxDatabase>(
        &self,
        from: Option<Bookmark>,
        Outbox { pool, targets, limit, .. }: &Outbox<'_, DB>,
    ) -> Result<Option<Bookmark>> {
        let reach = |cache: &HydraCache| self.is_of(cache).then_some(Reach::Tier);
        let Some(from) = from else {
            let end = Reader::new(pool, None, *limit).await?;
            targets.invalidate_all(reach);
            return Ok(end.bookmark::<DB>());
        };
        let mut reader = Reader::resume(pool, &from, *limit).await?;
        let mut for_tiers = TierWrites::default();
        loop {
            match reader.next(pool, *limit).await? {
                Found::Rows(rows) => {
                    for row in rows {
                        match row.record {
                            Ok(record) if record.kind == OutboxKind::Message => {}
                            Ok(record) => _ = targets.apply(&record, true, reach, &mut for_tiers),
                            Err(_unknown_kind) => targets.invalidate_all(reach),
                        }
                    }
                    for_tiers.end_page();
                }
                Found::End => return Ok(reader.bookmark::<DB>()),
                Found::Hidden(hidden) => return Err(hidden.error()),
                Found::Skipped(_) => {
                    targets.invalidate_all(reach);
                    return Ok(reader.bookmark::<DB>());
                }
            }
        }
    }

    /// Decides who applies these rows to the tier. Apply them, and then call [`finish`](Self::finish).
    pub(super) async fn begin<DB: OutboxDatabase>(&mut self, rows: &[Row], reader: &Reader) -> Share {
        let unused = Share::default();
        if !self.has_joined || (rows.is_empty() && self.moved_at.elapsed() < MOVE_EVERY) {
            return unused;
        }
        self.moved_at = Instant::now();
        self.try_begin::<DB>(rows, reader).await.inspect_err(|error| self.failed(error)).unwrap_or(unused)
    }

    async fn try_begin<DB: OutboxDatabase>(&self, rows: &[Row], reader: &Reader) -> CacheResult<Share> {
        // Another standby may have had the row earlier than this one, from which old values were still
        // loaded.
        let parse =
            |text: Option<&str>| Bookmark::parse(DB::DIALECT, text?).filter(|_| !reader.is_on_standby());
        let done = parse(self.checkpoint.position().await?.as_deref());
        if !rows.is_empty() && done.as_ref().is_some_and(|done| rows.iter().all(|row| done.has_read(row))) {
            return Ok(Share { is_used: true, done, turn: None });
        }
        let turn = self.checkpoint.take_turn().await?;
        Ok(Share { is_used: true, done: parse(turn.position()), turn: Some(turn) })
    }

    /// Moves the checkpoint past the rows that the reader has returned.
    pub(super) async fn finish<DB: OutboxDatabase>(&mut self, share: Share, reader: &Reader) {
        let (Some(turn), done) = (share.turn, share.done) else { return };
        let own = reader.bookmark::<DB>().filter(|own| done.as_ref().is_none_or(|done| !done.includes(own)));
        let position = own.map(|own| own.after(done.as_ref()).to_string());
        if let Err(error) = self.checkpoint.finish(turn, position.as_deref()).await {
            self.failed(&error);
        }
    }

    fn failed(&mut self, error: &dyn std::fmt::Display) {
        tracing::debug!(error = %masked(&error), "the outbox cannot be applied to the second tier; this will be retried");
        self.distrust(false);
    }
}

impl Share {
    pub(super) fn reach(&self, row: &Row) -> Reach {
        match &self.done {
            _ if !self.is_used => Reach::Memory,
            Some(done) if done.has_read(row) => Reach::TierHasIt,
            _ => Reach::Tier,
        }
    }
}
