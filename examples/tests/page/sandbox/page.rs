//! The page and Swagger UI in a browser.

use serde_json::json;
use test_fixtures::browser::Browser;

use super::{assert_contains, sandbox};

async fn visit(arguments: &[&str], test: impl AsyncFnOnce(&Browser)) {
    // The sandbox is killed at the end, and cannot remove its files.
    let (folder, mut command) = (tempfile::tempdir().unwrap(), sandbox(arguments));
    command.args(["--bind", "127.0.0.1:0"]).env("TMPDIR", folder.path());
    Browser::test_of(command, test).await;
}

async fn until_shown(browser: &Browser, selector: &str, text: &str) {
    let elements = format!("[...document.querySelectorAll('{selector}')]");
    browser.until(&format!("{elements}.some((each) => each.textContent.includes({}))", json!(text))).await;
}

async fn run(browser: &Browser, scenario: &str) {
    browser.run(&format!("document.getElementById('text').value = {}", json!(scenario))).await;
    browser.click("Run").await;
}

async fn assert_legible(browser: &Browser) {
    for (theme, width) in [("dark", 375), ("light", 1280)] {
        browser.run(&format!("document.documentElement.dataset.theme = '{theme}'")).await;
        browser.resize(width, 1050).await;
        assert_eq!(browser.problems().await, [""; 0], "{theme} at {width} pixels");
    }
}

#[tokio::test]
async fn one_click_shows_why_an_invalidation_must_beat_a_slow_load() {
    visit(&[], async |browser| {
        assert_eq!(browser.value("document.querySelectorAll('.lab-course li').length").await, 12);
        assert_legible(browser).await;
        browser.click("A slow load against an invalidation").await;
        until_shown(browser, ".lab-part:first-child .lab-score", "1 load, 2 wrong answers").await;
        until_shown(browser, ".lab-part:last-child .lab-score", "2 loads, 0 wrong answers").await;
        assert_legible(browser).await;
        browser.keep_picture("lab").await;

        browser.click("Forward").await;
        until_shown(browser, "#why", "nothing is stored under this key").await;
        assert_eq!(
            browser.value("document.querySelectorAll('.lab-mark:not([data-future])').length").await,
            1
        );
        browser.click("Show all").await;
        browser.click("“$10” discarded").await;
        until_shown(browser, "#why", "the cache does not store it").await;
        browser.click("Back").await;
        until_shown(browser, "#why", "there is no entry to remove").await;
        let right_arrow = "\u{e014}";
        browser.write("body", &right_arrow.repeat(4)).await;
        until_shown(browser, "#why", "an invalidation overtook its last load").await;

        browser.click("Next: A forgotten key argument").await;
        until_shown(browser, ".lab-mark[data-look=bad]", "Hello").await;
        browser.click("Scenarios").await;
        browser.click("A transaction that rolls back").await;
        until_shown(browser, ".lab-mark", "gets “$80”").await;

        browser.click("HTTP routes").await;
        until_shown(browser, ".opblock-summary", "Read a user through the cache").await;
        let is_own = "({ name }) => name.startsWith(location.origin)";
        assert_eq!(
            browser.value(&format!("performance.getEntriesByType('resource').every({is_own})")).await,
            true
        );
    })
    .await;
}

#[tokio::test]
async fn a_visitor_signs_in_writes_a_scenario_and_shares_it() {
    visit(&["--token", "secret"], async |browser| {
        browser.write("#token", "“secret”\n").await;
        until_shown(browser, ".silence", "cannot contain “").await;
        browser.reload().await;
        browser.write("#token", "wrong\n").await;
        until_shown(browser, ".silence", "not the token").await;
        browser.run("document.getElementById('token').value = ''").await;
        browser.write("#token", "secret\n").await;
        until_shown(browser, ".lab-course", "Stampede").await;
        browser.click("Write your own").await;
        until_shown(browser, ".answer", "Yes.").await;

        run(browser, "name: Mine\nsteps:\n- action: raed\n").await;
        until_shown(browser, "#mistake", "line 3: unknown word raed; did you mean read?").await;
        let caret =
            "[text.value.slice(0, text.selectionStart).slice(-4), text.selectionEnd - text.selectionStart]";
        assert_eq!(browser.value(caret).await, json!(["raed", 0]));
        browser.keep_picture("lab-mistake").await;
        browser.write("#text", " ").await;
        browser.until("!mistake.textContent && lines.textContent === '1\\n2\\n3\\n4'").await;
        for message in browser.console().await {
            assert_contains(&message, "responded with a status of 40");
        }

        let scenario =
            "name: <u>Grüße</u>\nsteps: [{ action: read, key: <u>, value: <u>, expected_value: b }]";
        run(browser, scenario).await;
        until_shown(browser, ".answer", "No.").await;
        browser.hold_messages().await;
        browser.click("Copy link").await;
        until_shown(browser, "#said", "holds the whole scenario").await;
        browser.run("text.value = ''").await;
        browser.reload().await;
        until_shown(browser, "h1", "<u>Grüße</u>").await;
        assert_eq!(browser.value("[text.value, document.querySelector('u')]").await, json!([scenario, null]));
    })
    .await;
}

/// Collects the names of downloads, instead of starting them.
const HOLD_DOWNLOADS: &str = "
    window.saved = [];
    const click = HTMLElement.prototype.click;
    HTMLAnchorElement.prototype.click = function () { this.download ? saved.push(this.download) : click.call(this); };";

#[tokio::test]
async fn edits_are_kept_and_a_test_that_would_hang_is_saved_with_a_warning() {
    visit(&[], async |browser| {
        browser.click("A slow load against an invalidation").await;
        until_shown(browser, ".answer", "Yes.").await;
        browser.write("#text", "# mine").await;
        browser.click("Next: A forgotten key argument").await;
        browser.until("text.value.startsWith('name: A forgotten')").await;
        browser.run("history.back()").await;
        browser.until("text.value.endsWith('# mine')").await;
        browser.reload().await;
        until_shown(browser, "#mistake", "have not run yet").await;
        assert_legible(browser).await;
        browser.click("Discard them").await;
        browser.until("!text.value.endsWith('# mine')").await;

        let endless = "name: For ever\nsteps:\n- action: hang\n- { action: read, key: a }";
        browser.run(&format!("{HOLD_DOWNLOADS} text.value = {}", json!(endless))).await;
        browser.click("Save as Rust test").await;
        until_shown(browser, "#mistake", "will not pass: line 4: this step never ends").await;
        assert_eq!(browser.value("saved").await, json!(["scenario_for_ever.rs"]));

        let long = "name: Long\nsteps:\n- { action: contains, key: a }\n- { action: count, metric: hits }\n\
                    - { action: read, key: a, keys: 100, repeat: 100 }";
        browser.run(&format!("text.value = {}", json!(long))).await;
        let control_enter = "\u{e009}\u{e007}";
        browser.write("#text", control_enter).await;
        until_shown(browser, ".lab-score", "100 loads").await;
        until_shown(browser, ".question", "later events are not drawn").await;
        until_shown(browser, ".lab-mark", "counts 0").await;
        browser.run("document.activeElement.dispatchEvent(new KeyboardEvent('keydown', { key: 'ArrowRight', bubbles: true }))").await;
        until_shown(browser, "#why", "The cache has no fresh value").await;

        browser.run("location.hash = location.hash.slice(0, -8)").await;
        until_shown(browser, ".silence", "This link is cut off").await;
    })
    .await;
}

#[tokio::test]
async fn a_lesson_that_cannot_run_keeps_its_text_and_its_link() {
    let without_redis = "const real = window.fetch; window.fetch = (path, options) => path.endsWith('run-alone')
        ? Promise.resolve(Response.json({ error: 'there is no Redis' }, { status: 400 })) : real(path, options);";
    visit(&[], async |browser| {
        browser.run(without_redis).await;
        browser.click("Two processes with Redis").await;
        until_shown(browser, "#mistake", "there is no Redis").await;
        until_shown(browser, ".lab-heading", "Two instances of a service").await;
        until_shown(browser, "a", "Next: One load for a thousand callers").await;
    })
    .await;
}
