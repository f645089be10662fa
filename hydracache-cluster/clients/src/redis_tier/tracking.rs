//! Client tracking: switches it on, and receives the reports of the server.
//!
//! Reports arrive on the same connection as answers. The library hands them over before it passes on any
//! later answer.
//!
//! Tracking is used without `NOLOOP`. With it, the server forgets a name without a report whenever a command
//! of this connection changes or evicts it.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use hydracache_runtime::Marker;
use redis::{Pipeline, Value};
use tokio::sync::Notify;

use super::PlantedBug;
use super::commands::Commands;
use super::read_tags::ReadTags;
use super::reports::{Reports, Verdict};
use crate::redis_server::{Link, accepted, is_unsupported};

/// The tracking of one connection.
pub(super) struct Tracking {
    pub(super) commands: Commands,
    pub(super) read_tags: ReadTags,
    reports: Mutex<Reports>,
    /// Notified when a report waits for a round.
    pub(super) suspected: Notify,
    has_reported: AtomicBool,
}

impl Tracking {
    pub(super) fn new(commands: Commands, bug: Option<PlantedBug>) -> Self {
        let near = commands.near.clone();
        Self {
            commands,
            read_tags: ReadTags::new(bug),
            reports: Mutex::new(Reports::new(move |name| near.is_lasting(name))),
            suspected: Notify::new(),
            has_reported: AtomicBool::new(false),
        }
    }

    /// Switches tracking on, and returns whether it works. A proxy may accept the command and pass on no
    /// reports.
    pub(super) async fn start(&self, link: &Link) -> Result<bool, String> {
        let trial = [format!("trial:{:032x}", u128::from_le_bytes(*Marker::random().as_bytes()))];
        let mut pipeline = Pipeline::new();
        pipeline.cmd("CLIENT").arg("TRACKING").arg("ON").arg("OPTIN");
        self.commands.track_markers(&mut pipeline, &trial);
        pipeline.add_command(self.commands.set_marker(&trial[0], Marker::random(), Duration::from_secs(1)));
        pipeline.add_command(self.commands.on("DEL", &trial[0]));
        match &link.send(&pipeline).await?[..] {
            [on, asked, _, set, _] if !is_unsupported(on) && !is_unsupported(asked) => {
                accepted(on.clone())?;
                // A full server refuses the trial. Then only the samples check it.
                Ok(*set != Value::Okay || self.has_reported.load(Ordering::Relaxed))
            }
            _ => Ok(false),
        }
    }

    /// Takes a message of the server. Without names, all markers have changed.
    pub(super) fn receive(&self, message: &[Value]) {
        self.has_reported.store(true, Ordering::Relaxed);
        let Some(Value::Array(names)) = message.first() else {
            self.reports().forget();
            return self.commands.near.all_changed();
        };
        for name in names.iter().filter_map(|name| self.marker_name(name)) {
            let verdict = self.reports().reported(name);
            if verdict == Verdict::Keep {
                self.suspected.notify_one();
            } else {
                self.commands.near.changed(name);
            }
        }
    }

    fn marker_name<'a>(&self, name: &'a Value) -> Option<&'a str> {
        let Value::BulkString(name) = name else { return None };
        std::str::from_utf8(name).ok()?.strip_prefix(&self.commands.prefix)
    }

    /// Passes on the reports that wait, because no round will check them.
    pub(super) fn give_up(&self) {
        let waiting = self.reports().forget();
        for name in waiting {
            self.commands.near.changed(&name);
        }
    }

    /// Do not call the cache with this lock: it drops the values of users.
    pub(super) fn reports(&self) -> MutexGuard<'_, Reports> {
        self.reports.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
