//! The roles of an engine and of a claim.
//!
//! A role borrows the whole, because its work needs several parts. The state that only one role needs is
//! private to its module. New work gets a role or a part of its own, and no further `impl Engine` or
//! `impl Claim`.

use super::claims::SingleFlight;
use super::claims::extra_loads::ExtraLoads;
use super::claims::reports::LoadReporter;
use super::claims::timing::LoadTimer;
use super::cleanup::sweeper::Sweeper;
use super::databases::Databases;
use super::hidden_calls::HiddenCall;
use super::lag::LaggingLoad;
use super::nested_calls::Tracker;
use super::nested_calls::recursion::Recursion;
use super::new_entry::EntryMaker;
use super::reports::inspection::Inspector;
use super::reports::observation::Reporter;
use super::write::Writer;
use super::write::delayed::Delayer;
use super::write::in_doubt::InDoubt;
use super::write::secret_keys::Digests;
use super::write::zones::Variants;
use super::{Claim, Engine};

impl Engine {
    #[inline]
    pub(crate) fn writer(&self) -> Writer<'_> {
        Writer { engine: self }
    }

    #[inline]
    pub(crate) fn in_doubt(&self) -> InDoubt<'_> {
        InDoubt { engine: self }
    }

    #[inline]
    pub(crate) fn delayer(&self) -> Delayer<'_> {
        Delayer { engine: self }
    }

    #[inline]
    pub(crate) fn variants(&self) -> Variants<'_> {
        Variants { engine: self }
    }

    #[inline]
    pub(crate) fn digests(&self) -> Digests<'_> {
        Digests { engine: self }
    }

    #[inline]
    pub(crate) fn single_flight(&self) -> SingleFlight<'_> {
        SingleFlight { engine: self }
    }

    #[inline]
    pub(crate) fn entry_maker(&self) -> EntryMaker<'_> {
        EntryMaker { engine: self }
    }

    #[inline]
    pub(crate) fn tracker(&self) -> Tracker<'_> {
        Tracker { engine: self }
    }

    #[inline]
    pub(crate) fn databases(&self) -> Databases<'_> {
        Databases { engine: self }
    }

    #[inline]
    pub(crate) fn sweeper(&self) -> Sweeper<'_> {
        Sweeper { engine: self }
    }

    #[inline]
    pub(crate) fn reporter(&self) -> Reporter<'_> {
        Reporter { engine: self }
    }

    #[inline]
    pub(crate) fn inspector(&self) -> Inspector<'_> {
        Inspector { engine: self }
    }
}

impl Claim {
    #[inline]
    pub(crate) fn timer(&self) -> LoadTimer<'_> {
        LoadTimer { claim: self }
    }

    #[inline]
    pub(crate) fn extra_loads(&self) -> ExtraLoads<'_> {
        ExtraLoads { claim: self }
    }

    #[inline]
    pub(crate) fn recursion(&self) -> Recursion<'_> {
        Recursion { claim: self }
    }

    #[inline]
    pub(crate) fn hidden_call(&self) -> HiddenCall<'_> {
        HiddenCall { claim: self }
    }

    #[inline]
    pub(crate) fn lagging(&self) -> LaggingLoad<'_> {
        LaggingLoad { claim: self }
    }

    #[inline]
    pub(crate) fn reporter(&self) -> LoadReporter<'_> {
        LoadReporter { claim: self }
    }
}
