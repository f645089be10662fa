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
