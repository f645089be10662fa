//! The buttons that change a cache, and what the page then says.

use test_fixtures::browser::Browser;

use crate::airports;

#[tokio::test]
async fn a_key_is_explained_and_removed() {
    airports::test(async |browser| {
        browser.hold_messages().await;
        browser.show("explain/").await;
        // A country in which the traffic renames no airport. That would invalidate the key at any moment.
        browser.run("return fetch('/countries/NU/airports').then((answer) => answer.status)").await;
        browser.write("#key", "country:NU\n").await;
        let verdict = "document.querySelector('.verdict')?.textContent";
        browser.until(&format!("{verdict}?.startsWith('In memory')")).await;
        browser.click("Live").await;
        browser.click("Invalidate this key…").await;
        browser
            .until("document.querySelector('dialog[open] h2').textContent === 'Invalidate country:NU?'")
            .await;
        browser.click("Cancel").await;
        browser.until("!document.querySelector('dialog[open]')").await;
        browser.click("Invalidate this key…").await;
        browser.click("Invalidate this key").await;
        browser.until_message("Invalidated the key.").await;
        browser.show("activity").await;
        browser.until("document.querySelector('main').textContent.includes('a visitor')").await;
    })
    .await;
}

#[tokio::test]
async fn a_function_is_bypassed_refreshed_and_invalidated() {
    airports::test(async |browser| {
        browser.hold_messages().await;
        browser.show("functions/airports.nearby").await;
        browser.click("Refresh entries…").await;
        browser
            .until("/^Refresh \\d+ entr/.test(document.querySelector('dialog button.solid')?.textContent)")
            .await;
        browser.run("document.querySelector('dialog button.solid').click()").await;
        browser.until_message("Expired").await;
        bypass(browser).await;
        browser.until("document.querySelector('.title .badge')?.textContent === 'bypassed'").await;
        browser.click("Use the cache again…").await;
        browser.click("Use the cache").await;
        browser.until("!document.querySelector('.title .badge')").await;
        browser.click("Invalidate entries…").await;
        browser.until("document.querySelector('dialog button.danger')").await;
        browser.run("document.querySelector('dialog button.danger').click()").await;
        browser.until_message("Invalidated").await;
    })
    .await;
}

async fn bypass(browser: &Browser) {
    browser.click("Bypass the cache…").await;
    browser.click("Bypass for 10 minutes").await;
}

#[tokio::test]
async fn a_message_does_not_end_with_the_one_before_it() {
    airports::test(async |browser| {
        browser.hold_messages().await;
        browser.show("functions/airports.nearby").await;
        bypass(browser).await;
        browser.until_message("The cache is bypassed").await;
        browser.click("Use the cache again…").await;
        browser.click("Use the cache").await;
        browser.until_message("The cache is used again.").await;
        assert_eq!(browser.message_after_timer(0).await, "The cache is used again.");
        assert_eq!(browser.message_after_timer(1).await, "");
    })
    .await;
}

/// The dry run succeeds, and the service then refuses the write.
const FAILS_AFTER_THE_DRY_RUN: &str = "
    const real = window.fetch;
    window.fetch = (address, options) =>
      real(options?.method === 'POST' && !address.includes('dry_run') ? address.replace('nearby', 'gone') : address, options);";

#[tokio::test]
async fn a_write_that_fails_shows_the_reason() {
    airports::test(async |browser| {
        browser.show("functions/airports.nearby").await;
        browser.run(FAILS_AFTER_THE_DRY_RUN).await;
        bypass(browser).await;
        browser
            .until("/That failed[^]*airports.gone/.test(document.querySelector('dialog[open]').innerText)")
            .await;
        assert!(browser.console().await.concat().contains("404"));
    })
    .await;
}

/// Keeps back the answers to writes until `answer` is called.
const ANSWERS_LATE: &str = "
    const real = window.fetch;
    const held = new Promise((resolve) => (window.answer = resolve));
    window.fetch = async (address, options) => {
      const response = await real(address, options);
      if (options?.method === 'POST' && !address.includes('dry_run')) await held;
      return response;
    };";

#[tokio::test]
async fn a_late_answer_does_not_confirm_the_next_write() {
    airports::test(async |browser| {
        browser.hold_messages().await;
        browser.show("functions/airports.nearby").await;
        browser.run(ANSWERS_LATE).await;
        bypass(browser).await;
        browser.click("Invalidate entries…").await;
        browser.until("document.querySelector('dialog[open] button.danger')").await;
        browser.run("window.answer()").await;
        assert_eq!(browser.until_message("").await, "The cache is bypassed for 10 minutes.");
    })
    .await;
}

/// The example lets everybody write. This answers like a service that wants a token.
const WANTS_A_TOKEN: &str = "
    const real = window.fetch;
    window.fetch = (address, options) =>
      options?.method === 'POST' && options.headers.authorization !== 'Bearer secret'
        ? Promise.resolve(new Response('{}', { status: 401 }))
        : real(address, options);";

#[tokio::test]
async fn a_write_asks_for_a_token() {
    airports::test(async |browser| {
        browser.show("functions/airports.nearby").await;
        browser.run(WANTS_A_TOKEN).await;
        browser.click("Refresh entries…").await;
        browser.until("document.querySelector('dialog[open] input[name=token]')").await;
        browser.write("input[name=token]", "secret\n").await;
        browser
            .until("/^Refresh \\d+ entr/.test(document.querySelector('dialog button.solid')?.textContent)")
            .await;
        browser.click("Cancel").await;
    })
    .await;
}
