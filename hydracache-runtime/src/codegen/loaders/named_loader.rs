//! Loaders that are called by name: runs them, and writes the value as bytes.

use std::any::type_name;
use std::error::Error as StdError;
use std::future::Future;
use std::panic::resume_unwind;

use serde::Serialize;
use tokio::runtime::Handle;

use crate::base::error::{CacheResult, Error, ErrorKind};
use crate::base::platform::{MaybeSend, sendable};
use crate::base::sync::Arc;
use crate::codegen::Returned;
use crate::codegen::reads::request::{Report, with_origin, with_origin_blocking};
use crate::dependency::Reads;
use crate::engine::context::frame::with_reads;
use crate::engine::{Engine, Frame, TaskScope, tracked_in};
use crate::entry::encoding::{self, PostcardCodec};
use crate::entry::type_info::serializable;
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::loaders::for_peers::report_problem;
use crate::functions::loaders::loader::{Loading, encode, not_provided};
use crate::functions::runtime::Runtime;
use crate::functions::runtime::with_function;
use crate::load::error_sharing::ErrorProbe;
use crate::problem::ProblemKind;
use crate::sharing::cluster::PeerValue;
use crate::sharing::dependencies::dependencies_for_peer;

/// An instance from `RuntimeBuilder::provide`.
pub fn provided_instance<T: ?Sized + Send + Sync + 'static>(
    site: &CallSite,
    runtime: &Runtime,
) -> CacheResult<Arc<T>> {
    match runtime.provided::<T>() {
        Some(instance) => Ok(instance),
        None => Err(Error::new(ErrorKind::Configuration, not_provided(site, type_name::<T>()))),
    }
}

/// A load that runs `call` and serializes its result.
pub fn begin_load<R>(
    site: &'static CallSite,
    call: impl Future<Output = R::Output> + MaybeSend + 'static,
    tell: fn(R::Error) -> Box<dyn StdError + Send + Sync>,
) -> Loading
where
    R: Returned<Value: Serialize + Send + Sync + 'static, Error: 'static> + 'static,
{
    Box::pin(sendable!(async move {
        let asked = Asked::of(site);
        let (output, report) = tracked_in(asked.reads.clone(), with_origin(site, call)).await;
        finish::<R>(site, output, tell).and_then(|value| asked.answer(site, &value, report))
    }))
}

/// Like [`begin_load`], for a blocking function. Runs on tokio's blocking threads if there is a runtime.
pub fn begin_blocking_load<R>(
    site: &'static CallSite,
    call: impl FnOnce() -> R::Output + Send + 'static,
    tell: fn(R::Error) -> Box<dyn StdError + Send + Sync>,
) -> Loading
where
    R: Returned<Value: Serialize + Send + Sync + 'static, Error: 'static> + 'static,
{
    let load = move |asked: Asked| {
        let (output, report) =
            Frame::current().tracking_in(asked.reads.as_ref()).enter(|| with_origin_blocking(site, call));
        finish::<R>(site, output, tell).and_then(|value| asked.answer(site, &value, report))
    };
    Box::pin(async move {
        // Only this task knows who has asked. The blocking thread does not have its frame.
        let asked = Asked::of(site);
        let load = move || load(asked);
        let Ok(threads) = Handle::try_current() else { return load() };
        let scope = TaskScope::current();
        match threads.spawn_blocking(move || scope.enter(load)).await {
            Ok(loaded) => loaded,
            Err(error) => match error.try_into_panic() {
                Ok(panic) => resume_unwind(panic),
                Err(error) => Err(Error::Backend(format!("the tokio runtime is shutting down: {error}"))),
            },
        }
    })
}

/// Who learns what a call by name has read: another node, or the loader around the call.
struct Asked {
    /// Where the call records what it reads.
    reads: Option<Arc<Reads>>,
    /// The cache of the function, if another node has asked and the runtime has that cache.
    by_peer_of: Option<Arc<Engine>>,
    is_for_peer: bool,
}

impl Asked {
    fn of(site: &'static CallSite) -> Self {
        let around = with_reads(Arc::clone);
        // Inside a loader, the answer is for that loader, even if the loader itself runs for another node.
        let is_for_peer = around.is_none() && TaskScope::answers_peer();
        if !is_for_peer {
            return Self { reads: around, by_peer_of: None, is_for_peer };
        }
        let by_peer_of = with_function(site, |state| {
            let cache = state?.cache.as_ref()?;
            Some(Arc::clone(&cache.engine))
        });
        let reads = by_peer_of.as_ref().map(|engine| Reads::new(engine.tracker().version_table()));
        Self { reads, by_peer_of, is_for_peer }
    }

    /// Encodes the value. Another node gets it in the format of stored values, and with what the call has
    /// read, so that the same invalidations end its copy.
    fn answer<V>(self, site: &'static CallSite, value: &V, report: Report) -> CacheResult<PeerValue>
    where
        V: Serialize + Send + Sync + 'static,
    {
        if self
            .by_peer_of
            .as_ref()
            .is_some_and(|engine| engine.databases().are_mixed(site.escaped_namespace()))
        {
            let message = format!("{site} has met two databases under one key, so it shares no values");
            return Err(Error::new(ErrorKind::Configuration, message));
        }
        let bytes = if self.is_for_peer {
            let name = type_name::<V>();
            let encode = |()| encoding::encode(serializable(value), name, &PostcardCodec, site.version());
            match encoding::check_comparable(value, name).and_then(encode) {
                Ok(bytes) => bytes,
                Err(error) => {
                    report_problem(site, ProblemKind::NotShared, &error);
                    return Err(error);
                }
            }
        } else {
            encode(site.name(), "the value", value)?
        };
        let sent = self
            .by_peer_of
            .zip(self.reads)
            .map(|(engine, reads)| dependencies_for_peer(&engine, site.escaped_namespace(), &reads));
        let value = PeerValue::new(bytes, report.key.unwrap_or_default(), report.origin().age);
        Ok(value.with_dependencies(sent.unwrap_or_default()))
    }
}

/// The value in the output of the function. `tell` turns an error of the function into one of the cache.
fn finish<R: Returned>(
    site: &CallSite,
    output: R::Output,
    tell: fn(R::Error) -> Box<dyn StdError + Send + Sync>,
) -> CacheResult<R::Value> {
    R::split(output).map_err(|error| Error::load(site.name(), tell(error)))
}

/// Selected if `E` converts into a boxed error.
pub trait TellSource<E> {
    /// The error itself.
    fn tell(&self) -> fn(E) -> Box<dyn StdError + Send + Sync>;
}

impl<E: Into<Box<dyn StdError + Send + Sync>>> TellSource<E> for &&ErrorProbe<E> {
    fn tell(&self) -> fn(E) -> Box<dyn StdError + Send + Sync> {
        E::into
    }
}

/// Selected if `E` implements `Display`.
pub trait TellText<E> {
    /// The error message.
    fn tell(&self) -> fn(E) -> Box<dyn StdError + Send + Sync>;
}

impl<E: std::fmt::Display> TellText<E> for &ErrorProbe<E> {
    fn tell(&self) -> fn(E) -> Box<dyn StdError + Send + Sync> {
        |error| error.to_string().into()
    }
}

/// Selected for all other errors.
pub trait TellNothing<E> {
    /// A fixed message.
    fn tell(&self) -> fn(E) -> Box<dyn StdError + Send + Sync>;
}

impl<E> TellNothing<E> for ErrorProbe<E> {
    fn tell(&self) -> fn(E) -> Box<dyn StdError + Send + Sync> {
        |_| format!("an error of type `{}`, which has no text", type_name::<E>()).into()
    }
}
