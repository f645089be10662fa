//! Programs that break what is expected of them must be reported.

use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::compiler::Compiler;
use crate::programs::{is_refused, runs};

/// Writes a program and the errors that are expected of it.
fn write(name: &str, source: &str, expected: &str) -> io::Result<PathBuf> {
    let program = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name).with_extension("rs");
    fs::write(&program, source)?;
    fs::write(program.with_extension("stderr"), expected)?;
    Ok(program)
}

#[test]
fn unexpected_errors_are_reported_until_they_are_accepted() -> io::Result<()> {
    let compiler = Compiler::new()?;
    let program = write("unexpected_errors", "fn main() { missing }", "error: first\nerror: second\n")?;
    let failure = is_refused(&compiler, &program, false).unwrap_err().to_string();
    assert!(
        failure.contains("\n- error: first\n- error: second\n+ error[E0425]: cannot find value"),
        "{failure}"
    );
    is_refused(&compiler, &program, true)?;
    is_refused(&compiler, &program, false)
}

#[test]
fn a_refused_program_that_compiles_is_reported() -> io::Result<()> {
    let program = write("compiles", "fn main() {}", "")?;
    let failure = is_refused(&Compiler::new()?, &program, true).unwrap_err();
    assert_eq!(failure.to_string(), "compiles, but should not");
    Ok(())
}

#[test]
fn a_case_that_compiles_beside_refused_ones_is_reported() -> io::Result<()> {
    let source = "mod a { use nothing; }\nmod b {}\nmod c { use nothing; }\nfn main() {}";
    let failure = is_refused(&Compiler::new()?, &write("one_case_compiles", source, "")?, true).unwrap_err();
    assert_eq!(failure.to_string(), "`mod b` has no error, but should");
    Ok(())
}

#[test]
fn an_accepted_program_that_fails_is_reported() -> io::Result<()> {
    let compiler = Compiler::new()?;
    for (name, source, reason) in [
        ("does_not_compile", "fn main() { missing }", "cannot find value `missing`"),
        ("panics", "fn main() { panic!(\"out of order\") }", "out of order"),
    ] {
        let failure = runs(&compiler, &write(name, source, "")?).unwrap_err().to_string();
        assert!(failure.contains(reason), "{failure}");
    }
    Ok(())
}
