//! Nodes that talk over HTTP, in one process. The example `cluster_three_nodes` has them in three.

#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

mod addresses;
mod advice;
mod background;
mod bad_input;
mod certificates;
mod clients;
mod invalidations;
mod membership;
mod outages;
mod slow_caches;
mod turnover;

use test_tools::{log, speed};
