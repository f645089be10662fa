//! The page on HTTP calls and the README show the code of the example `api_client`.

use super::{assert_contains_blocks, blocks};

const PAGE: &str = include_str!("../../../docs/guide/http.md");

/// The calls that succeed, and the requests that they cause, for each fault of the server.
const FIGURES: &str = "\
300 calls in a minute                            served requests
an expired page: healthy                            300        1
an expired page: silence                            300        1
an expired page: 408                                300        1
an expired page: 429                                300        1
an expired page: 500                                300        1
an expired page: 403                                300        1
an expired page: 404                                300        1
an expired page: silence, callers wait 2 s          300        1
a new page: 429                                       0       60
a new page: answers take 3 s, callers wait 2 s      293        2
an expired user: healthy                            300        1
an expired user: silence                            300        4
an expired user: 408                                300        6
an expired user: 429                                300        6
an expired user: 500                                300        6
an expired user: 403                                  0       60
an expired user: silence, callers wait 2 s          300        4
a missing user                                      300        1
new users after one huge Retry-After                300      300
logins: a token is revoked every 20 s               300        3
logins: a token is revoked every 5 s                150        6
logins: 401 to every token                            0        6
logins: 401 to the login too                          0       60
logins: a due token, 500 at the login               300        6
logins: a due token, silence at the login           300        4
logins: a cache size of 0                           300        0
logins: the same, 401 to every token                  0        6
logins: a restart during 30 s of 429                150       31
logins: a token expires after 55 s                  300        3
logins: a due dated token, 500                      300        6
logins: a due dated token, silence                  300        4
logins: they take 3 s, callers wait 2 s             293        2
a signing key: new                                  275        2
a signing key: new, beside one without kid          275        2
a signing key: withdrawn                            150        6
a signing key: forged ids                             0       11
a signing key: 500, a cache full of users           300        2
a signing key: silence                              300        1
a signing key: 500                                  300        2
an expired API key: silence                         300        4
an expired API key: 500                             300        6
an expired API key: 403                               0      300
a new API key: answers take 3 s                     293        2
50 valid API keys after 500 guesses                 300        0
";

#[test]
fn the_code_of_the_page_is_that_of_the_example() {
    let example = concat!(
        include_str!("../../src/bin/api_client/client.rs"),
        include_str!("../../src/bin/api_client/callers.rs"),
        include_str!("../../src/bin/api_client/pages.rs"),
    );
    assert_contains_blocks(example, PAGE);
}

#[test]
fn the_request_of_the_readme_is_that_of_the_example() {
    let readme = include_str!("../../../README.md");
    let (_with_ttl_alone, function) = blocks(readme, "rust")[1].split_once(")]\n").unwrap();
    let for_outages = format!("{}{function}", blocks(readme, "rs")[0]);
    let page = format!("```rust,ignore\n{for_outages}```");
    assert_contains_blocks(include_str!("../../src/bin/api_client/pages.rs"), &page);
}

#[test]
fn each_fault_has_its_calls_and_requests() {
    let output = test_tools::child::command(env!("CARGO_BIN_EXE_api_client")).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    assert_eq!(String::from_utf8(output.stdout).unwrap(), FIGURES);
}

#[test]
fn the_figures_of_the_page_are_those_of_the_example() {
    for shown in blocks(PAGE, "text")[0].lines() {
        assert!(FIGURES.lines().any(|line| line == shown), "{shown}");
    }
}
