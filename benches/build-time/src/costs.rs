//! `cargo xtask check-costs`: the limits on the size of a program, and on the instructions of a call.

use xtask_lib::servers::{self, Kind};
use xtask_lib::workspace;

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
        .and(crate::check_sizes())
        .and(crate::memoize::check())
}
