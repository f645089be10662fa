//! Programs that lack the features `sharing`, `audit` and `eviction`. trybuild compiles them with the
//! dependencies of this package alone, whatever the rest of the workspace enables.

#[test]
#[ignore = "only in the soak"]
fn refused_programs_name_the_missing_feature() {
    test_tools::compile_fail::check("tests/fail", env!("CARGO_TARGET_TMPDIR"), |pattern| {
        trybuild::TestCases::new().compile_fail(pattern);
    });
}

#[test]
#[ignore = "only in the soak"]
fn nothing_passes_unaudited_in_silence_and_settings_stay_valid() {
    trybuild::TestCases::new().pass("tests/pass/*.rs");
}

#[test]
#[ignore = "only in the soak"]
fn an_audited_test_names_the_missing_feature() {
    let mut cargo = std::process::Command::new(env!("CARGO"));
    cargo.args(["check", "--locked", "--test=audited", "--features=refused", "--message-format=short"]);
    let output = cargo.output().unwrap();
    let errors = String::from_utf8(output.stderr).unwrap();
    let message = "`audit` needs the `audit` feature of `hydracache`: enable it under `[dev-dependencies]`";
    assert_eq!((output.status.success(), errors.matches(message).count()), (false, 1), "{errors}");
}
