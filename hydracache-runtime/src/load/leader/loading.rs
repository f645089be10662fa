//! A load that has begun: the look-up in other processes, then the loader within its limits.

use std::task::{Context, Poll, ready};

use futures_util::future::BoxFuture;

use super::Leader;
use crate::engine::flights::Cancellation;
use crate::load::audit::Checking;
use crate::load::limits::{Limits, Stopped};
use crate::load::loader::{Body, Cancel, Loader, LoaderFrame};
use crate::load::request::SameKey;
use crate::load::{Answer, Failure, Loaded};

/// Call [`cancel`](Self::cancel) before dropping one that is not ready.
pub(in crate::load) struct Loading {
    /// `None` while the load is elsewhere.
    leader: Option<Leader>,
    elsewhere: Option<Elsewhere>,
    frame: LoaderFrame,
    limits: Limits,
    /// The loader stays on its thread, and cannot be stopped.
    blocks: bool,
    /// See [`Extras::same_key`](crate::load::request::Extras::same_key).
    pub(in crate::load) same_key: Option<SameKey>,
}

enum Elsewhere {
    /// In the second tier, or at the owner of the key.
    Looking(BoxFuture<'static, (Leader, Option<Loaded>)>),
    /// The audit checks the value that was found there.
    Checking(Box<Checking>),
}

impl Loading {
    /// Call it in the frame of the caller, and then [`begin`](Self::begin).
    #[inline]
    pub(in crate::load) fn new(leader: Leader, blocks: bool) -> Self {
        let frame = LoaderFrame::of(&leader.claim, !leader.may_look_remotely());
        Self {
            frame,
            leader: Some(leader),
            elsewhere: None,
            limits: Limits::default(),
            blocks,
            same_key: None,
        }
    }

    /// Returns whether the load asks other processes first.
    #[inline]
    pub(in crate::load) fn begin(&mut self) -> bool {
        let Some(leader) = &self.leader else { return true };
        self.same_key = leader.extras.as_ref().and_then(|extras| extras.same_key.clone());
        let looks = leader.may_look_remotely();
        if looks {
            self.look_remotely();
        }
        looks
    }

    #[inline(never)]
    fn look_remotely(&mut self) {
        self.elsewhere = self.leader.take().map(|mut leader| {
            Elsewhere::Looking(Box::pin(async move {
                let found = leader.look_remotely().await;
                (leader, found)
            }))
        });
    }

    /// Creates the future of the loader. A load that may wait before its loader needs that: only the future
    /// can move to another task, and not the closure.
    pub(in crate::load) fn start(&mut self, body: &mut dyn Body) {
        if !self.blocks {
            self.frame.call(|| body.start());
        }
    }

    /// Finds the value in another process, or polls the loader and commits its outcome.
    #[inline]
    pub(in crate::load) fn poll(
        &mut self,
        loader: &mut dyn Loader,
        context: &mut Context<'_>,
    ) -> Poll<Answer> {
        if self.elsewhere.is_some()
            && let Some(found) = ready!(self.poll_elsewhere(loader, context))
        {
            self.frame.cancel(loader.body());
            return Poll::Ready(found);
        }
        let leader = self.leader.as_mut().expect("the look-up has returned the leader");
        if leader.claim.refreshes.is_some() && !self.blocks && leader.claim.cancellation().is_none() {
            // The callers already have a value, so the cache must stop a refresh that hangs.
            leader.claim.detach(&Cancellation::new(false));
        }
        if self.frame.call(|| loader.poll(leader.claim.key.as_str(), context)).is_ready() {
            if !self.blocks {
                leader.check_context();
            }
            return Poll::Ready(leader.finish(self.frame.span(), loader));
        }
        let error = match ready!(self.limits.poll(std::slice::from_ref(&*leader.claim), true, context)) {
            Stopped::AtLoadTimeout => leader.time_out(self.frame.span()),
            Stopped::WithoutCaller(error) => error,
        };
        self.frame.cancel(loader.body());
        Poll::Ready(Err(Failure::Cache(error)))
    }

    /// `None`: the loader must run.
    fn poll_elsewhere(&mut self, loader: &mut dyn Loader, context: &mut Context<'_>) -> Poll<Option<Answer>> {
        loop {
            let (leader, found) = match &mut self.elsewhere {
                None => return Poll::Ready(None),
                Some(Elsewhere::Checking(check)) => return check.poll(loader, context).map(Some),
                Some(Elsewhere::Looking(looking)) => ready!(looking.as_mut().poll(context)),
            };
            self.elsewhere = if let Some(found) = found {
                let Some(check) = leader.check_of(&found) else { return Poll::Ready(Some(Ok(found))) };
                Some(Elsewhere::Checking(Box::new(Checking::once(check))))
            } else {
                self.frame.open_span(&leader.claim);
                self.leader = Some(leader);
                None
            };
        }
    }

    /// Drops the future of the loader. Dropping the load afterwards lets the waiters go on.
    pub(in crate::load) fn cancel(&mut self, body: &mut dyn Cancel) {
        if let Some(Elsewhere::Checking(check)) = &mut self.elsewhere {
            check.cancel(body);
        }
        self.frame.cancel(body);
    }
}
