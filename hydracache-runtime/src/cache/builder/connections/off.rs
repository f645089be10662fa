//! Without the `sharing` feature, a cache is connected to nothing.

#![allow(clippy::ptr_arg, clippy::unnecessary_wraps, clippy::unused_self, reason = "the feature needs them")]

use std::time::Duration;

use crate::base::error::Error;
use crate::base::sync::Arc;
use crate::engine::{Engine, SharingConfig};
use crate::problem::Finding;

#[derive(Debug, Clone, Default)]
pub(super) struct Connections {}

impl Connections {
    pub(super) fn has_bus(&self) -> bool {
        false
    }

    pub(super) fn check(&self, _: &mut Vec<Finding>) {}

    pub(super) fn allow_standby(&self) -> bool {
        false
    }

    pub(super) fn config(&self) -> SharingConfig {
        SharingConfig::default()
    }

    pub(super) fn connect(self, _: &Arc<Engine>, _: Option<Duration>, _: Option<bool>) -> Result<(), Error> {
        Ok(())
    }
}
