//! `cargo xtask check-costs`: the limits on the size of a program, and on the instructions of a call.

use crate::servers::{self, Kind};
use crate::{build_time, workspace};

const VALGRIND: Kind = Kind::tool("Valgrind", "valgrind", "valgrind", || servers::has_program("valgrind"));

/// Prints all figures, also after one has exceeded its limit.
pub(crate) fn check() -> anyhow::Result<()> {
    servers::install(&[&VALGRIND])?;
    let limits_of = |program| {
        let command =
            ["run", "--release", "--package=hydracache-benches", "--bin", program, "--", "--limits"];
        workspace::run(workspace::cargo(&command))
    };
    limits_of("hydracache-benches")
        .and(limits_of("inputs"))
        .and(build_time::check_sizes())
        .and(build_time::memoize::check())
}
