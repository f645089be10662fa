//! What the audit keeps of a call: fingerprints of the arguments that the key lacks, and in a test the
//! arguments themselves.

use std::any::Any;
use std::fmt::Debug;
use std::pin::Pin;
use std::sync::Weak;
use std::thread::{self, ThreadId};

use xxhash_rust::xxh3::Xxh3;

use super::difference::Compare;
use super::view::Views;
use crate::base::sync::{Arc, PlainMutex};
use crate::engine;
use crate::entry::load_policy::LoadPolicy;
use crate::entry::parts::Bounds;
use crate::key::StoreKey;

/// The most bytes of an argument that its fingerprint covers.
const MAX_BYTES: usize = 16 * 1024;

/// A hash of how an argument is printed. The text is not kept, because it may be a password.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Fingerprint(u64);

impl Fingerprint {
    /// Hashes the `Debug` text of the argument, up to about [`MAX_BYTES`].
    pub(crate) fn of(argument: &dyn Debug) -> Self {
        let mut hash = Xxh3::new();
        // An error only means that the text ends early.
        let _ = Bounds::of_bytes(MAX_BYTES).print(argument, &mut |piece| hash.update(piece.as_bytes()));
        Self(hash.digest())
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
    /// Runtimes are compared by their address. While this pointer is held, no other runtime gets that
    /// address.
    Runtime(Weak<dyn Any + Send + Sync>),
    Thread(ThreadId),
}

impl Origin {
    pub(crate) fn of(runtime: Option<&Arc<dyn Any + Send + Sync>>) -> Self {
        match runtime {
            Some(runtime) => Self::Runtime(Arc::downgrade(runtime)),
            None => Self::Thread(thread::current().id()),
        }
    }

    /// Two threads without a runtime may work for one test, as the workers of tokio do.
    pub(crate) fn may_be_same_test(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Thread(_), Self::Thread(_)) => true,
            _ => self == other,
        }
    }

    /// Whether its runtime is gone, so that the test cannot write any more.
    pub(crate) fn has_ended(&self) -> bool {
        matches!(self, Self::Runtime(runtime) if runtime.strong_count() == 0)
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
    /// The arguments that are not in the key as a whole. One without a fingerprint has a part in the key.
    pub(crate) outside_key: Vec<(&'static str, Option<Fingerprint>)>,
    /// Copies of all arguments, and the function that repeats the call with them.
    pub(crate) kept: Option<(KeptArguments, Rerun)>,
    /// The signature allows repeating the call, but an argument could not be cloned.
    pub(crate) is_not_cloneable: bool,
}

/// What a call tells the audit. The core passes it on without looking at it.
pub(crate) struct AuditArguments {
    /// `None`: values are compared by their encoded bytes.
    pub(super) compare: Option<Compare>,
    arguments: PlainMutex<Arguments>,
}

/// What a call tells the audit if it describes no arguments.
pub(crate) fn told_only(compare: Compare) -> engine::AuditArguments {
    AuditArguments::for_call(Some(compare), Arguments::default())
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
    /// Compares the arguments outside the key of a `hit` with those of its `load`. An argument that differs
    /// is better evidence than one that cannot be compared, so it is looked for first.
    pub(crate) fn find(
        load: Option<&LoadFacts>,
        hit: &[(&'static str, Option<Fingerprint>)],
    ) -> Option<Self> {
        if let Some(load) = load {
            // Both lists are in the order of the parameters of the function.
            for (of_load, of_hit) in load.outside_key.iter().zip(hit) {
                if of_load != of_hit {
                    let (name, _) = of_hit;
                    return Some(Self::Differs(name));
                }
            }
        }
        let (name, _) = hit.iter().find(|(_, fingerprint)| fingerprint.is_none())?;
        Some(Self::Partial(name))
    }
}
