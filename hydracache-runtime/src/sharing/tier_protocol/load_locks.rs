//! Load locks: one process does a piece of work for all, and the others wait while that process lives.
//!
//! The holder renews the time to live of its lock. So the time that is left shows when it last did, without
//! a clock that processes share. A lock outlives a pause of its holder, unless somebody has taken it over.
//!
//! The locks of a bulk load are not renewed, because they may be thousands. They name a *heartbeat* instead:
//! one lock that their process renews for all of them.

use std::sync::Weak;
use std::time::Duration;

use bytes::Bytes;
use tokio::task::AbortHandle;

use super::client::TierClient;
use crate::base::error::CacheResult;
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::clock::Tick;
use crate::base::time::sleep::system_sleep;
use crate::lease::random_number;
use crate::sharing::tier_storage::{LoadLock, Record, Token};

/// The time to live of a lock.
const LOCK_TTL: Duration = Duration::from_secs(10);

/// The time to live of a lock with a heartbeat. Other processes wait no longer than this for its load.
const LONG_LOCK_TTL: Duration = Duration::from_mins(30);

const RENEW_EVERY: Duration = Duration::from_millis(250);

/// A lock that was not renewed for this long can be taken over.
const DEAD_AFTER: Duration = Duration::from_secs(1);

/// How often a process tries to lock. Usually the second attempt finds the lock of the process that was
/// faster. But the name can also hold something that the tier never replaces.
pub(super) const LOCK_ATTEMPTS: u32 = 4;

/// A process waits for at most this many locks. Otherwise the loads of a source that always fails would run
/// one after the other.
const MAX_WAITS: usize = 2;

const FIRST_PAUSE: Duration = Duration::from_millis(1);
const LONGEST_PAUSE: Duration = Duration::from_millis(20);

/// In a long wait, a pause may also be this fraction of the time so far.
const PAUSES_PER_WAIT: u32 = 32;

/// Whether a lock with this time to live was written a moment ago.
fn is_recent(remaining: Duration, ttl: Duration) -> bool {
    remaining.saturating_add(DEAD_AFTER) > ttl
}

/// A task of the tier that ends when this is dropped.
#[derive(Debug)]
pub(super) struct Task(pub(super) AbortHandle);

impl Drop for Task {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Keeps locks alive until it is dropped.
#[derive(Debug)]
struct Renewal {
    /// Set if the locks name a heartbeat.
    heartbeat: Option<u64>,
    _task: Task,
}

/// A lock of this process. Dropping it gives it back.
#[derive(Debug)]
pub(super) struct HeldLock {
    client: Arc<TierClient>,
    name: String,
    /// `None` after another record has replaced the lock.
    token: Option<Token>,
    renewal: Option<Arc<Renewal>>,
}

impl HeldLock {
    pub(super) fn token(&self) -> Option<&Token> {
        self.token.as_ref()
    }

    /// Records that the record with this token is gone.
    pub(super) fn replaced(&mut self, token: &Token) {
        self.token.take_if(|own| own == token);
    }
}

impl Drop for HeldLock {
    fn drop(&mut self) {
        self.renewal = None;
        let Some(token) = self.token.take() else { return };
        let client = Arc::clone(&self.client);
        let name = std::mem::take(&mut self.name);
        // The token makes sure that only this lock is removed, not a record that has replaced it meanwhile.
        // If the call fails, the lock expires by itself.
        self.client.dispatch(async move { drop(client.replace(&name, &token, None).await) });
    }
}

/// The wait of one caller for locks of other processes.
pub(super) struct Wait<'a> {
    /// Returns how long the wait may take. Only the first pause calls this.
    timeout: &'a (dyn Fn() -> Duration + Sync),
    /// When the wait began, and its limit.
    begun: Option<(Tick, Duration)>,
    pause: Duration,
    /// The different locks that the caller has met, see [`MAX_WAITS`].
    locks: Vec<Token>,
}

impl<'a> Wait<'a> {
    pub(super) fn new(timeout: &'a (dyn Fn() -> Duration + Sync)) -> Self {
        Self { timeout, begun: None, pause: FIRST_PAUSE, locks: Vec::new() }
    }

    /// How long the caller has waited.
    pub(super) fn so_far(&self, client: &TierClient) -> Duration {
        self.begun.map_or(Duration::ZERO, |(since, _)| client.now().since(since))
    }

    /// Pauses before the next look at a lock. Returns `false` at once if the caller has waited enough.
    pub(super) async fn pause(&mut self, client: &TierClient, lock: &Token) -> bool {
        let waited = self.so_far(client);
        let (_, limit) = *self.begun.get_or_insert_with(|| (client.now(), (self.timeout)()));
        if !self.locks.contains(lock) {
            self.locks.push(lock.clone());
        }
        if waited >= limit || self.locks.len() > MAX_WAITS {
            return false;
        }
        system_sleep(self.pause).await;
        // The pauses grow, so that a quick load is noticed soon and a slow one costs few reads.
        let longest = LONGEST_PAUSE.max(waited / PAUSES_PER_WAIT).min(RENEW_EVERY);
        self.pause = (2 * self.pause).min(longest);
        true
    }
}

/// Takes the load locks of this process, and tells whether those of others still count.
pub(super) struct LoadLocks {
    client: Arc<TierClient>,
    heartbeat: PlainMutex<Weak<Renewal>>,
}

impl LoadLocks {
    pub(super) fn new(client: Arc<TierClient>) -> Self {
        Self { client, heartbeat: PlainMutex::default() }
    }

    /// Puts a lock in the place of a record. `None` if another process has replaced that one first.
    ///
    /// If the load serves no other key (`is_alone`), the lock gets a task that renews it. Otherwise it names
    /// the heartbeat of this process.
    pub(super) async fn take(
        &self,
        name: &str,
        replaces: &Token,
        mut lock: LoadLock,
        is_alone: bool,
    ) -> CacheResult<Option<HeldLock>> {
        let heartbeat = if is_alone { None } else { Some(self.heartbeat()) };
        lock.heartbeat = heartbeat.as_ref().and_then(|renewal| renewal.heartbeat);
        let record = lock.write();
        let ttl = if is_alone { LOCK_TTL } else { LONG_LOCK_TTL };
        let is_locked = self.client.replace(name, replaces, Some((record.clone(), ttl))).await?;
        if !is_locked {
            return Ok(None);
        }
        let token = Some(Token::of(&record));
        let renewal = match heartbeat {
            Some(heartbeat) => heartbeat,
            None => self.renew_with(None, renew(Arc::clone(&self.client), name.to_owned(), record)),
        };
        Ok(Some(HeldLock {
            client: Arc::clone(&self.client),
            name: name.to_owned(),
            token,
            renewal: Some(renewal),
        }))
    }

    /// Whether the holder of a lock with this remaining time to live still runs.
    pub(super) async fn is_alive(&self, lock: LoadLock, remaining: Duration) -> bool {
        let Some(heartbeat) = lock.heartbeat else { return is_recent(remaining, LOCK_TTL) };
        // The heartbeat is first written after a pause, so a young lock counts without it.
        if is_recent(remaining, LONG_LOCK_TTL) {
            return true;
        }
        let read = self.client.read_record(&self.client.names.heartbeat(heartbeat)).await;
        let Ok(read) = read else { return false };
        read.is_some_and(|(_, remaining)| is_recent(remaining, LOCK_TTL))
    }

    /// The heartbeat of this process, which starts now unless it is running. It is held weakly here, so it
    /// stops with the last lock that names it.
    fn heartbeat(&self) -> Arc<Renewal> {
        let mut current = self.heartbeat.lock();
        if let Some(running) = Weak::upgrade(&current) {
            return running;
        }
        let id = random_number();
        let renewal =
            self.renew_with(Some(id), beat(Arc::clone(&self.client), self.client.names.heartbeat(id)));
        *current = Arc::downgrade(&renewal);
        renewal
    }

    /// Runs `task` on the thread of the tier until the result is dropped.
    fn renew_with(
        &self,
        heartbeat: Option<u64>,
        task: impl Future<Output = ()> + Send + 'static,
    ) -> Arc<Renewal> {
        Arc::new(Renewal { heartbeat, _task: Task(self.client.worker().spawn(task).abort_handle()) })
    }

    /// Waits for the right to renew a record that stays in use meanwhile. Read the record again afterwards:
    /// the last holder may have done the work. `None` if the caller must go on without the right.
    pub(super) async fn take_beside(
        &self,
        record: &str,
        wait: &mut Wait<'_>,
        is_alone: bool,
    ) -> Option<HeldLock> {
        let name = self.client.names.lock_beside(record);
        let mut attempts = 0;
        while attempts < LOCK_ATTEMPTS {
            let present = self.client.read_record(&name).await.ok()?;
            let token = Token::of_present(present.as_ref());
            if let Some((stored, remaining)) = present
                && let Some(Record::Lock(lock)) = Record::read(&stored)
                && self.is_alive(lock, remaining).await
            {
                // A living process has the lock. `wait` limits these rounds, so they are no attempts.
                let has_paused = wait.pause(&self.client, &token).await;
                if !has_paused {
                    return None;
                }
                continue;
            }
            match self.take(&name, &token, LoadLock::new(&[]), is_alone).await.ok()? {
                Some(held) => return Some(held),
                // Another process was faster.
                None => attempts += 1,
            }
        }
        None
    }
}

/// Writes the heartbeat again and again. The pause comes first, so that a quick load costs no write.
async fn beat(client: Arc<TierClient>, name: String) {
    let record = LoadLock::new(&[]).write();
    loop {
        system_sleep(RENEW_EVERY).await;
        let new = || Some((record.clone(), LOCK_TTL));
        if let Ok(false) = client.replace(&name, &Token::of(&record), new()).await {
            // Nobody else writes this name. So this is the first beat, or the tier has lost the record.
            let _ = client.replace(&name, &Token::ABSENT, new()).await;
        }
    }
}

/// Renews the time to live of a lock until the lock is gone. After an error of the tier it may still be
/// there, so the next round tries again.
async fn renew(client: Arc<TierClient>, name: String, record: Bytes) {
    let token = Token::of(&record);
    loop {
        system_sleep(RENEW_EVERY).await;
        if let Ok(false) = client.replace(&name, &token, Some((record.clone(), LOCK_TTL))).await {
            return;
        }
    }
}
