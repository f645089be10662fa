//! The arguments of a `loader` as bytes. As for values: postcard, or MessagePack if that cannot read them
//! back.

use std::panic::{AssertUnwindSafe, catch_unwind};

use bytes::Bytes;
use serde::Serialize;

use crate::base::error::{CacheResult, Error, ErrorKind};
use crate::codegen::diagnostics::bounds::GivenSent;
use crate::entry::encoding::{CacheCodec as _, MessagePackCodec, ReadValue};
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::descriptors::loader::{decode_first, loaders, no_rest};
use crate::functions::runtime::Runtime;

/// Begins arguments in MessagePack, each with its length. It is too long for any number or length of
/// postcard, so an owner of an earlier release refuses the call.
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
        let mut argument = None;
        self.next_in_fallback(name, &mut |from| {
            erased_serde::deserialize(from).map(|read| argument = Some(read))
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
        MessagePackCodec.decode(&self.next_in_postcard::<Vec<u8>>(name)?, read).map_err(|error| {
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

    fn add_erased(&mut self, name: &str, argument: &dyn erased_serde::Serialize) {
        self.postcard = self.postcard.take().and_then(|written| postcard::to_extend(argument, written).ok());
        let (Ok(written), mut bytes) = (&mut self.fallback, Vec::new()) else { return };
        self.fallback = match MessagePackCodec.encode(argument, &mut bytes) {
            Ok(()) => {
                Ok(postcard::to_extend(&bytes, std::mem::take(written)).expect("a vector accepts any bytes"))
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

    pub(in crate::codegen) fn finish(self) -> CacheResult<Bytes> {
        self.postcard.filter(|bytes| is_readable(self.site, bytes)).map_or(self.fallback, Ok).map(Bytes::from)
    }
}

/// Only the loader knows the owned types of the arguments. It reads them, and its load is dropped unpolled.
fn is_readable(site: &CallSite, bytes: &[u8]) -> bool {
    let loader =
        loaders().iter().find(|loader| (loader.name(), loader.version()) == (site.name(), site.version()));
    let failure = || loader?.begin(&Runtime::current(), bytes).err().map(|error| error.kind());
    catch_unwind(AssertUnwindSafe(failure)).is_ok_and(|failure| failure != Some(ErrorKind::Decode))
}
