//! One run of a bulk loader, and the outcomes of the keys that it serves.

use std::task::{Context, Poll, ready};

use super::BulkOptions;
use crate::base::sync::Arc;
use crate::engine::flights::Cancellation;
use crate::engine::interfaces::answer::ByPosition;
use crate::engine::interfaces::loader::BulkLoader;
use crate::engine::{Claim, cycle};
use crate::entry::validity::ReadStamp;
use crate::event::Count;
use crate::load::limits::{Limits, Stopped};
use crate::load::loader_frame::LoaderFrame;
use crate::load::{Failure, Leader};
use crate::problem::ProblemKind;

/// Leaders, with the positions of their keys.
pub(super) type Leaders = Vec<(usize, Leader)>;

pub(super) struct Query {
    leaders: Leaders,
    /// The youngest one is first. It stands for the loader.
    pub(super) claims: Vec<Arc<Claim>>,
    /// Taken before the source is read. Used for values of keys that were not requested.
    read_stamp: ReadStamp,
    options: BulkOptions,
    pub(super) frame: LoaderFrame,
    limits: Limits,
}

impl Query {
    /// Creates the future of the loader. There must be a leader.
    pub(super) fn start(
        leaders: Leaders,
        options: BulkOptions,
        loader: &mut dyn BulkLoader,
    ) -> Result<Box<Self>, Failure> {
        let mut claims: Vec<_> = leaders.iter().map(|(_, leader)| Arc::clone(&leader.claim)).collect();
        let youngest = (0..claims.len()).max_by_key(|&at| claims[at].id()).unwrap_or(0);
        claims.swap(0, youngest);
        if let Some(cycle) = cycle(&claims) {
            claims[0].count(Count::Cycle);
            return Err(Failure::Cache(cycle));
        }
        claims[0].lead_batch(&claims[1..]);
        for claim in &claims {
            claims[0].load_for(claim);
        }
        let (read_stamp, first) = (claims[0].engine.read_stamp(), &leaders[0].1.claim);
        if first.refreshes.is_some() {
            // The callers already have values, so the cache must stop a refresh that hangs.
            let cancellation = Cancellation::new(false);
            for claim in &claims {
                claim.detach(&cancellation);
            }
        }
        let positions: Vec<_> = leaders.iter().map(|(at, _)| *at).collect();
        let mut frame = LoaderFrame::of(&claims[0], true);
        frame.call(|| loader.start(&positions, first.key.as_str(), false));
        Ok(Box::new(Self { leaders, claims, read_stamp, options, frame, limits: Limits::default() }))
    }

    /// Polls the loader, and commits all outcomes.
    pub(super) fn poll(
        &mut self,
        loader: &mut dyn BulkLoader,
        context: &mut Context<'_>,
    ) -> Poll<Result<ByPosition, Failure>> {
        let returned = match self.frame.call(|| loader.poll(context)) {
            Poll::Ready(has_rows) => Ok(has_rows),
            Poll::Pending => Err(ready!(self.limits.poll(&self.claims, self.options.uses_policy, context))),
        };
        self.follow_loader();
        let (leaders, span) = (&mut self.leaders, self.frame.span());
        let error = match returned {
            Ok(true) => return Poll::Ready(Ok(self.commit_rows(loader))),
            Ok(false) => {
                // All keys have the same error, so it is recorded once.
                let failed = leaders[0].1.examine(span, loader.error());
                leaders.drain(..).for_each(|(_, mut leader)| leader.commit_failure(failed.clone()));
                return Poll::Ready(Err(Failure::Loader));
            }
            Err(Stopped::WithoutCaller(error)) => error,
            Err(Stopped::AtLoadTimeout) => {
                let errors = leaders.drain(..).map(|(_, mut leader)| leader.time_out(span));
                errors.reduce(|first, _| first).expect("a load has a key")
            }
        };
        self.frame.cancel(loader.body());
        Poll::Ready(Err(Failure::Cache(error)))
    }

    /// Makes each key depend on all that the loader has read.
    fn follow_loader(&self) {
        let Self { leaders, claims, .. } = self;
        if let Some((_, leader)) = leaders.iter().find(|(_, leader)| Arc::ptr_eq(&leader.claim, &claims[0])) {
            leader.check_context();
        }
        claims[0].divide_dependency_limit(claims.len());
        for claim in claims {
            claim.follow_loader(&claims[0]);
        }
    }

    fn commit_rows(&mut self, loader: &mut dyn BulkLoader) -> ByPosition {
        let (claim, first) = (&self.claims[0], &self.leaders[0].1);
        // A fill has no dependencies, does not know of the writes around its load, and had no say in its
        // source.
        let stores_unasked = !claim.has_read()
            && first.writes.is_empty()
            && claim.choice().is_none()
            && first.claim.refreshes.is_none();
        let (mut found, mut absent) = (Vec::with_capacity(self.leaders.len()), Vec::new());
        for (at, mut leader) in self.leaders.drain(..) {
            match loader.take_row(at) {
                Some(value) => found.push((at, leader.commit_value(value).entry)),
                None => absent.push(leader),
            }
        }
        // It may be the row of an absent key, in a source that ignores case.
        let unasked = loader.count_rows();
        if unasked > 0 && self.options.caches_absence && !absent.is_empty() {
            claim.report_problem(ProblemKind::UnaskedKey, &format_args!("it has returned {unasked} of them"));
        }
        if stores_unasked {
            loader.store_rows(self.read_stamp, &|error| claim.report_problem(ProblemKind::NotStored, &error));
        }
        // After the other keys are stored: an absent key refuses all fills of its shard that began earlier.
        for leader in absent {
            leader.commit_absence(self.options.caches_absence && unasked == 0);
        }
        found
    }
}
