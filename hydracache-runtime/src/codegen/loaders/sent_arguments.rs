//! The arguments of a `loader` as bytes. As for values: postcard, or MessagePack if that cannot read them
//! back.

use std::panic::{AssertUnwindSafe, catch_unwind};

use bytes::Bytes;
use serde::Serialize;

use crate::base::error::{CacheResult, Error, ErrorKind};
use crate::codegen::diagnostics::bounds::GivenSent;
use crate::entry::encoding::{CacheCodec as _, MessagePackCodec, ReadValue};
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::loaders::loader::{decode_first, loaders, no_rest};
use crate::functions::runtime::Runtime;

/// Stands before arguments in MessagePack, each of which has its length. The run of `0xff` is too long for
/// any number or length of postcard, so the two forms cannot be confused.
const FALLBACK: [u8; 24] =
    *b"\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xffHCMP";

/// The arguments of a call, read one after the other.
#[derive(Debug)]
pub struct SentArguments<'a> {
    site: &'a CallSite,
    rest: &'a [u8],
    is_fallback: bool,
}

impl<'a> SentArguments<'a> {
    /// Reads from `bytes`.
    pub fn new(site: &'a CallSite, bytes: &'a [u8]) -> Self {
        let fallback = bytes.strip_prefix(&FALLBACK);
        Self { site, rest: fallback.unwrap_or(bytes), is_fallback: fallback.is_some() }
    }

    /// The next argument.
    pub fn next<T: GivenSent>(&mut self, name: &str) -> CacheResult<T> {
        if !self.is_fallback {
            return self.next_in_postcard(name);
        }
        // The codec takes a `dyn` closure, which cannot return a `T`.
        let mut argument = None;
        self.next_in_fallback(name, &mut |from| {
            argument = Some(erased_serde::deserialize(from)?);
            Ok(())
        })?;
        Ok(argument.expect("the codec has read it"))
    }

    fn next_in_postcard<T: GivenSent>(&mut self, name: &str) -> CacheResult<T> {
        let (argument, rest) =
            decode_first(self.site.name(), format_args!("the argument `{name}`"), self.rest)?;
        self.rest = rest;
        Ok(argument)
    }

    fn next_in_fallback(&mut self, name: &str, read: ReadValue<'_>) -> CacheResult<()> {
        let bytes = self.next_in_postcard::<Vec<u8>>(name)?;
        MessagePackCodec.decode(&bytes, read).map_err(|error| {
            let message = format!(
                "loader `{}`: the argument `{name}` cannot be deserialized: {error}",
                self.site.name()
            );
            Error::new(ErrorKind::Decode, message)
        })
    }

    /// Checks that all bytes were read.
    pub fn end(self) -> CacheResult<()> {
        no_rest(self.site.name(), "the arguments", self.rest)
    }
}

/// The arguments of a call for another node, written one after the other in both formats.
#[derive(Debug)]
pub struct ArgumentsToSend {
    site: &'static CallSite,
    /// `None` once postcard has refused an argument.
    postcard: Option<Vec<u8>>,
    fallback: CacheResult<Vec<u8>>,
}

impl ArgumentsToSend {
    pub(in crate::codegen) fn new(site: &'static CallSite) -> Self {
        Self { site, postcard: Some(Vec::new()), fallback: Ok(FALLBACK.to_vec()) }
    }

    /// Adds the next argument.
    pub fn add(&mut self, name: &str, argument: &impl Serialize) {
        self.add_erased(name, argument);
    }

    /// Appends the argument in each format that has not failed yet.
    fn add_erased(&mut self, name: &str, argument: &dyn erased_serde::Serialize) {
        if let Some(written) = self.postcard.take() {
            self.postcard = postcard::serialize_with_flavor(argument, written).ok();
        }
        let Ok(written) = &mut self.fallback else { return };
        let mut bytes = Vec::new();
        self.fallback = match MessagePackCodec.encode(argument, &mut bytes) {
            Ok(()) => {
                // Postcard puts the length before the bytes.
                Ok(postcard::serialize_with_flavor(&bytes, std::mem::take(written))
                    .expect("a vector accepts any bytes"))
            }
            Err(error) => {
                let message = format!(
                    "loader `{}`: the argument `{name}` cannot be serialized: {error}",
                    self.site.name()
                );
                Err(Error::new(ErrorKind::Encode, message))
            }
        };
    }

    /// The bytes to send: those of postcard if the loader can read them back, and else those of MessagePack.
    pub(in crate::codegen) fn finish(self) -> CacheResult<Bytes> {
        match self.postcard {
            Some(bytes) if is_readable(self.site, &bytes) => Ok(Bytes::from(bytes)),
            _ => self.fallback.map(Bytes::from),
        }
    }
}

/// Whether the loader of the function can decode these arguments.
///
/// Only the loader knows the owned types of the arguments. So it begins a load with them, which is dropped
/// without a poll.
fn is_readable(site: &CallSite, bytes: &[u8]) -> bool {
    let loader =
        loaders().iter().find(|loader| loader.name() == site.name() && loader.version() == site.version());
    let Some(loader) = loader else { return true };
    let attempt = catch_unwind(AssertUnwindSafe(|| match loader.begin(&Runtime::current(), bytes) {
        Ok(_unpolled) => true,
        // Another error, such as a missing instance, says nothing against the format.
        Err(error) => error.kind() != ErrorKind::Decode,
    }));
    // A `Deserialize` that panics cannot read the bytes either.
    attempt.unwrap_or(false)
}
