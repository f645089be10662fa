//! What the audit keeps of a call: fingerprints of the arguments that the key lacks, and in a test the
//! arguments themselves.

use std::any::Any;
use std::fmt::{self, Debug, Write};
use std::pin::Pin;
use std::sync::Weak;
use std::thread::{self, ThreadId};

use xxhash_rust::xxh3::Xxh3;

use super::difference::Compare;
use super::view::Views;
use crate::base::sync::{Arc, PlainMutex};
use crate::engine;
use crate::entry::load_policy::LoadPolicy;
use crate::key::StoreKey;

/// The most bytes of an argument that its fingerprint covers.
const MAX_BYTES: usize = 16 * 1024;

/// A hash of how an argument is printed. The text is not kept, because it may be a password.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Fingerprint(u64);

impl Fingerprint {
    pub(crate) fn of(argument: &dyn Debug) -> Self {
        struct Limited(Xxh3, usize);
        impl Write for Limited {
            fn write_str(&mut self, text: &str) -> fmt::Result {
                self.0.update(text.as_bytes());
                self.1 += text.len();
                if self.1 < MAX_BYTES { Ok(()) } else { Err(fmt::Error) }
            }
        }
        let mut hash = Limited(Xxh3::new(), 0);
        let _ = write!(hash, "{argument:?}");
        Self(hash.0.digest())
    }
}

/// Owned copies of the arguments of a call.
pub type KeptArguments = Vec<Box<dyn Any + Send + Sync>>;

/// An async call with kept arguments. `None` if an argument is missing.
pub type Repeating<'a> = Option<Repetition<'a>>;

pub(crate) type Repetition<'a> = Pin<Box<dyn Future<Output = Option<()>> + 'a>>;

/// Calls an annotated function with kept arguments.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Rerun {
    Blocking(fn(&KeptArguments) -> Option<()>),
    Awaited(fn(&KeptArguments) -> Repeating<'_>),
}

/// The test to which a call belongs: its runtime, or without one its thread.
#[derive(Debug)]
pub(crate) enum Origin {
    /// While it is held, no other runtime gets its address.
    Runtime(Weak<dyn Any + Send + Sync>),
    Thread(ThreadId),
}

impl Origin {
    pub(crate) fn of(runtime: Option<&Arc<dyn Any + Send + Sync>>) -> Self {
        runtime.map_or_else(|| Self::Thread(thread::current().id()), |one| Self::Runtime(Arc::downgrade(one)))
    }
}

impl PartialEq for Origin {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Runtime(one), Self::Runtime(other)) => one.ptr_eq(other),
            (Self::Thread(one), Self::Thread(other)) => one == other,
            _ => false,
        }
    }
}

/// A call that a test can repeat.
#[derive(Debug)]
pub(crate) struct Replay {
    pub(crate) function: &'static str,
    pub(crate) key: StoreKey,
    pub(crate) policy: LoadPolicy,
    pub(crate) origin: Origin,
    pub(crate) arguments: KeptArguments,
    pub(crate) rerun: Rerun,
}

/// The arguments of a call.
#[derive(Debug, Default)]
pub(crate) struct Arguments {
    /// Those that are not in the key as a whole. Without a fingerprint, the key has a part of the argument.
    pub(crate) outside_key: Vec<(&'static str, Option<Fingerprint>)>,
    pub(crate) kept: Option<(KeptArguments, Rerun)>,
}

/// What a call tells the audit. The core passes it on without looking at it.
pub(crate) struct AuditArguments {
    /// `None`: values are compared by their encoded bytes.
    pub(super) compare: Option<Compare>,
    arguments: PlainMutex<Arguments>,
}

impl AuditArguments {
    pub(crate) fn for_call(compare: Option<Compare>, arguments: Arguments) -> engine::AuditArguments {
        Arc::new(Self { compare, arguments: PlainMutex::new(arguments) })
    }

    pub(super) fn of(told: Option<&engine::AuditArguments>) -> Option<&Self> {
        told?.downcast_ref()
    }

    pub(super) fn take_arguments(&self) -> Arguments {
        std::mem::take(&mut self.arguments.lock())
    }
}

/// What the audit knows about the load of an entry.
#[derive(Debug, Clone, Default)]
pub(crate) struct LoadFacts {
    /// Loads with a higher number began after this one had returned. 0 if that is not known.
    pub(crate) finished: u64,
    pub(crate) outside_key: Vec<(&'static str, Option<Fingerprint>)>,
    pub(crate) replay: Option<Arc<Replay>>,
    pub(crate) views: Views,
}

/// Why the key may be at fault, and not a write.
#[derive(Debug, Clone, Copy)]
pub(crate) enum KeyGap {
    /// This argument differs between the load and the hit.
    Differs(&'static str),
    /// The key has only a part of this argument, which cannot be compared.
    Partial(&'static str),
}

impl KeyGap {
    pub(crate) fn find(
        load: Option<&LoadFacts>,
        hit: &[(&'static str, Option<Fingerprint>)],
    ) -> Option<Self> {
        let of_load = load.into_iter().flat_map(|load| &load.outside_key);
        let differs =
            of_load.zip(hit).find(|(loaded, hit)| loaded != hit).map(|(_, (name, _))| Self::Differs(name));
        differs.or_else(|| hit.iter().find(|(_, print)| print.is_none()).map(|(name, _)| Self::Partial(name)))
    }
}
