//! The page on HTTP calls shows the code and the output of the example `api_client`.

use super::{assert_contains_blocks, blocks};

const PAGE: &str = include_str!("../../../docs/guide/http.md");

#[test]
fn the_code_of_the_page_is_that_of_the_example() {
    let example = concat!(
        include_str!("../../src/bin/api_client/client.rs"),
        include_str!("../../src/bin/api_client/limit.rs"),
        include_str!("../../src/bin/api_client/callers.rs"),
    );
    assert_contains_blocks(example, PAGE);
}

#[test]
fn the_server_gets_the_requests_that_the_page_shows() {
    let output = test_tools::child::command(env!("CARGO_BIN_EXE_api_client")).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    assert_eq!(String::from_utf8(output.stdout).unwrap(), blocks(PAGE, "text")[0]);
}
