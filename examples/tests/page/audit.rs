//! What the page shows of the audit, and of functions that call each other.

use std::process::Command;

use test_fixtures::browser::Browser;

use crate::airports;

fn forgetful(audit: &str) -> Command {
    let mut service = airports::command();
    service.arg("--forget").env("HYDRACACHE_AUDIT", audit);
    service
}

#[tokio::test]
async fn a_sample_finds_the_write_without_an_attribute() {
    Browser::test_of(forgetful("10%"), async |browser| {
        browser.gather_traffic_for_picture().await;
        let verdict = r"[1-9]\d* of \S+ checked answers were stale";
        browser
            .expect("audit", &[verdict, "airport:EGLL", "value.name", r"#\[invalidates\(Airports::airport"])
            .await;
    })
    .await;
}

#[tokio::test]
async fn a_dry_run_says_what_would_have_happened() {
    Browser::test_of(forgetful("dry-run"), async |browser| {
        let verdict = r"[1-9]\S* of \S+ checked answers would have been stale";
        browser
            .expect(
                "dry-run",
                &[verdict, "would have saved [1-9]", "airport:EGLL", "New key", "Not checked so far"],
            )
            .await;
    })
    .await;
}

#[tokio::test]
async fn a_nested_function_shows_what_it_reads_and_why_it_has_loaded() {
    let mut service = Command::new(env!("CARGO_BIN_EXE_nested"));
    service.arg("0");
    Browser::test_of(service, async |browser| {
        browser.show("functions/shop.shelf").await;
        browser.expect("nested-function", &[r"Reads\s+shop.price", r"Is read by\s+shop.page"]).await;
        browser.show("explain/home").await;
        browser.expect("nested-explain", &["loaded again because .*price.*tea.* was invalidated"]).await;
    })
    .await;
}
