//! A write waits until other processes have its invalidations.

use crate::audit::{replay_after_write, replay_after_write_blocking};
use crate::base::error::CacheResult;
use crate::base::secrets::masked;
use crate::base::sync::Arc;
use crate::engine::Write;
use crate::engine::context::frame;
use crate::invalidation::NotConfirmed;
use crate::invalidation::receipt::WriteReceipt;

/// Invalidations that were applied in this process.
#[derive(Debug)]
#[must_use = "wait for it"]
pub struct Published(pub(in crate::codegen) WriteReceipt);

/// The outcome of the wait. Most writes ignore it: the publish queue logs an outage once, not for each write.
#[derive(Debug)]
pub struct Confirmation(CacheResult<()>);

impl Published {
    /// Waits for other processes.
    pub async fn wait(self) -> Confirmation {
        let confirmation = Confirmation::new(self.publication().await);
        replay_after_write().await;
        confirmation
    }

    /// Like `wait`, in a blocking function.
    pub fn wait_blocking(self) -> Confirmation {
        let confirmation = Confirmation::new(self.publication().wait_blocking());
        replay_after_write_blocking();
        confirmation
    }

    /// What is left to wait for. An error in this process, such as a key that is too long, is only logged: it
    /// must not change the result of a write that has happened.
    fn publication(self) -> WriteReceipt {
        let (local, publication) = self.0.split();
        if let Err(error) = local {
            tracing::warn!(error = %masked(&error), "an invalidation after a write is not complete");
        }
        publication
    }
}

impl Confirmation {
    /// Tells the writes around this one of a failure. Those include the later attributes of the same
    /// function.
    fn new(published: CacheResult<()>) -> Self {
        if let Err(error) = &published {
            frame::with_writes(|writes| writes.report_not_confirmed(error));
        }
        Self(published)
    }
}

/// For `unconfirmed = "fail"`: the confirmations of a write, and of all writes inside it.
#[derive(Debug)]
pub struct Confirmations(pub(in crate::codegen) Arc<Write>);

impl Confirmations {
    /// Adds the confirmation of the write itself. The first failure is kept.
    pub fn add(&self, own: Confirmation) {
        if let Err(error) = own.0 {
            self.0.not_confirmed.get_or_init(|| error);
        }
    }

    /// What the function returns instead of its value.
    pub fn failure<R: CarriesNotConfirmed>(&self) -> Option<R> {
        self.0.not_confirmed.get().map(|cause| R::of(NotConfirmed(cause.clone())))
    }
}

/// A return type that can say that an invalidation was not confirmed.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot say that an invalidation was not confirmed",
    label = "`unconfirmed = \"fail\"` returns an error",
    note = "return a `Result` whose error implements `From<hydracache::writes::NotConfirmed>`"
)]
pub trait CarriesNotConfirmed {
    /// The return value for the error.
    fn of(error: NotConfirmed) -> Self;
}

#[diagnostic::do_not_recommend]
impl<T, E: From<NotConfirmed>> CarriesNotConfirmed for Result<T, E> {
    fn of(error: NotConfirmed) -> Self {
        Err(error.into())
    }
}
