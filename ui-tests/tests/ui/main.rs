//! Small programs that use the attributes. Those in `tests/pass` must compile and run. Those in `tests/fail`
//! must not compile, and the `.stderr` file beside each of them has the expected errors.
//!
//! A refused program has one module for each case. `ttl.rs` has those that the macro refuses, `ttl_types.rs`
//! those that the compiler refuses afterwards. A case has a file of its own if it stops the compiler early,
//! as an unresolved import does, or if its message would differ beside others.
//!
//! - `UPDATE_EXPECTED=1 cargo test -p hydracache-ui-tests --test ui` writes the `.stderr` files. Review the
//!   changes with `git diff`.
//! - `PROGRAMS=cached/ttl` selects the programs whose path contains this text.

mod compiler;
mod diff;
mod messages;
mod planted;
mod programs;

use std::{env, io};

use compiler::Compiler;

#[test]
fn accepted_programs_run() -> io::Result<()> {
    let compiler = Compiler::new()?;
    programs::check_all("tests/pass", |program| programs::runs(&compiler, program))
}

#[test]
fn refused_programs_have_the_expected_errors() -> io::Result<()> {
    let compiler = Compiler::new()?;
    let update = env::var_os("UPDATE_EXPECTED").is_some();
    programs::check_all("tests/fail", |program| programs::is_refused(&compiler, program, update))
}
