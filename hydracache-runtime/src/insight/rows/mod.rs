//! [`Rows`]: the rows of the list of functions, and their numbers over time.
//!
//! | file | contains |
//! |---|---|
//! | `subject.rs` | a row: an annotated function, a query, or the direct calls of a cache |
//! | `totals.rs` | the numbers of a row since the start |
//! | `history.rs` | snapshots of the totals, which give the numbers of the last 15 minutes |
//! | `savings.rs` | the time that a row saves and loses |

pub(super) mod history;
pub(super) mod savings;
pub(super) mod subject;
pub(super) mod totals;

use std::ops::Deref;
use std::time::Duration;

use self::history::{History, Span};
use self::subject::Subject;
use self::totals::Totals;
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::clock::Clock;
use crate::event::Histogram;
use crate::functions::descriptors::call_site::CallSite;

/// How old a copy of load times is when the next one is made.
const COPY_EVERY: Duration = Duration::from_secs(450);

/// All rows with their past. They are fixed at the start, so an index identifies a row.
pub(crate) struct Rows {
    subjects: Vec<Subject>,
    history: PlainMutex<History>,
    load_times: PlainMutex<LoadTimesBefore>,
    /// The clock of the caches. All times of the rows are since `started`.
    clock: Arc<dyn Clock>,
    started: Duration,
}

/// Copies of each row's histogram of load times, so that percentiles describe the last 7 to 15 minutes.
#[derive(Default)]
struct LoadTimesBefore {
    copied: Duration,
    /// The older copy, and the one that replaces it.
    copies: [Vec<Option<Histogram>>; 2],
}

impl Deref for Rows {
    type Target = [Subject];

    fn deref(&self) -> &[Subject] {
        &self.subjects
    }
}

impl Rows {
    pub(super) fn new(subjects: Vec<Subject>, clock: Arc<dyn Clock>) -> Self {
        let history = PlainMutex::new(History::new(subjects.iter().map(Subject::totals)));
        Self { subjects, history, load_times: PlainMutex::default(), started: clock.now(), clock }
    }

    /// The time since the start.
    pub(super) fn elapsed(&self) -> Duration {
        self.clock.now().saturating_sub(self.started)
    }

    /// The index of the row with this name.
    pub(super) fn position(&self, function: &str) -> Option<usize> {
        self.subjects.iter().position(|subject| subject.name() == function)
    }

    /// The index of the row of this function.
    pub(super) fn position_of(&self, site: &CallSite) -> Option<usize> {
        self.subjects.iter().position(|subject| subject.site().is_some_and(|own| std::ptr::eq(own, site)))
    }

    pub(super) fn totals(&self, at: usize) -> Totals {
        self.subjects[at].totals().unwrap_or_default()
    }

    /// The last 15 minutes of a row, with its totals since the start.
    pub(super) fn span(&self, at: usize) -> (Span, Totals) {
        let totals = self.totals(at);
        (self.history.lock().span(at, self.elapsed(), &totals), totals)
    }

    /// The last 15 minutes of a registry without rows.
    pub(super) fn empty_span(&self) -> Span {
        self.history.lock().empty_span(self.elapsed())
    }

    /// How long the recent loads of a row took. Without a recent load, all loads since the start count.
    pub(super) fn load_times(&self, at: usize) -> Histogram {
        let Some(since_start) = self.subjects[at].load_times() else { return Histogram::default() };
        let before = self.load_times.lock();
        let Some(Some(older_copy)) = before.copies[0].get(at) else { return since_start };
        let recent = since_start.since(older_copy);
        if recent.count() > 0 { recent } else { since_start }
    }

    /// Takes the snapshots that are due.
    pub(super) fn sample(&self) {
        let at = self.elapsed();
        let mut history = self.history.lock();
        if at < history.next() {
            return;
        }
        history.add(at, self.subjects.iter().map(Subject::totals));
        drop(history);
        let mut before = self.load_times.lock();
        if at >= before.copied + COPY_EVERY {
            before.copied = at;
            // Reports subtract the older copy. With a single copy, they would have no loads just after it.
            before.copies.swap(0, 1);
            before.copies[1] = self.subjects.iter().map(Subject::load_times).collect();
        }
    }
}
