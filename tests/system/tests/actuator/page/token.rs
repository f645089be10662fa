//! What the page hides, and how an operator signs in with the real `BearerToken`.

use axum::http::request::Parts;
use hydracache::actuator::{BearerToken, Denied, HydraCacheActuator};
use hydracache::{Runtime, cached, invalidates};
use test_fixtures::browser::Browser;

use super::memoized::serve;
use crate::client::TOKEN;

const SECRET: &str = "sk_live_1";
const DIALOG: &str = "document.querySelector('dialog[open]').innerText";

#[cached(name = "token.member", key = "member:{api_key}", tags = ["badge:{api_key}"])]
fn member(api_key: &str) -> u8 {
    1
}

#[cached(name = "token.check", key = "check:{api_key}")]
fn check(api_key: &str) -> Result<u8, String> {
    Err(format!("{api_key} is not valid, says a server that needs a very long sentence to get to the point"))
}

#[invalidates(tags = ["badge:{api_key}"])]
fn revoke(api_key: &str) {}

/// Other tests fill the journal of this process, so call it again before events are expected.
fn use_the_secret() {
    member(SECRET);
    revoke(SECRET);
    member(SECRET);
    check(SECRET).unwrap_err();
}

async fn page_of(actuator: HydraCacheActuator) -> ((), String) {
    let routes = actuator.routes();
    use_the_secret();
    ((), serve(routes).await)
}

async fn answer(browser: &Browser, token: &str, expected: &str) {
    browser.until("document.querySelector('dialog[open] [name=token]')").await;
    browser.write("input[name=token]", &format!("{token}\n")).await;
    browser.until(expected).await;
}

async fn expect_only_refusals(browser: &Browser) {
    let messages = browser.console().await;
    assert!(messages.iter().all(|line| line.contains("403") && !line.contains(TOKEN)), "{messages:?}");
}

#[tokio::test]
async fn keys_are_hidden_until_the_right_token_is_entered() {
    let _cache = Runtime::isolated().enter();
    let actuator = HydraCacheActuator::discover().writes(BearerToken::new(TOKEN));
    let test = async |browser: &Browser, (): &()| {
        for (view, shown) in [
            ("", r"loads failed: \(hidden\)"),
            ("memory", r"member:\{api_key\}"),
            ("explain/", r"check:\{api_key\}"),
            ("explain/member%3A1", "none can be explained"),
            ("activity", r"badge:\{api_key\}"),
        ] {
            browser.show(view).await;
            use_the_secret();
            let picture = format!("hidden-{}", view.split('/').next().unwrap());
            browser.expect(&picture, &["errors are hidden.*They need the token", shown]).await;
            assert_eq!(browser.value(&format!("document.body.innerHTML.includes('{SECRET}')")).await, false);
        }
        browser.click("Enter the token…").await;
        answer(browser, &format!("“{TOKEN}”"), &format!("{DIALOG}.includes('cannot contain “')")).await;
        answer(browser, "wrong", &format!("{DIALOG}.includes('That token was refused')")).await;
        answer(browser, TOKEN, "!document.querySelector('dialog[open], .info')").await;
        use_the_secret();
        browser.expect("signed-in", &["badge:sk_live_1", "to get to the point"]).await;
        let has_token =
            "performance.getEntriesByType('resource').some(({ name }) => name.includes('random'))";
        assert_eq!(browser.value(has_token).await, false, "no address has the token");

        browser.hold_messages().await;
        browser
            .click_until("Invalidate the tag badge:sk_live_1", "document.querySelector('dialog[open]')")
            .await;
        browser.until(&format!("{DIALOG}.includes('removes 1 entry')")).await;
        assert!(member::peek(SECRET).is_some());
        browser.click("Invalidate this tag").await;
        browser.until_message("Invalidated the tag.").await;
        assert!(member::peek(SECRET).is_none());
        // The rows hold still while they have the focus or the pointer.
        browser.show("memory").await;
        browser.show("activity").await;
        browser.expect("tag-invalidated", &[r"an operator\s+through the actuator"]).await;
        browser.resize(375, 900).await;
        browser.until("document.querySelector('.events').innerText.includes('by an operator')").await;
        expect_only_refusals(browser).await;
    };
    Browser::test_at(async || page_of(actuator).await, test).await;
}

#[tokio::test]
async fn the_page_says_why_it_cannot_show_keys_or_confirm_a_write() {
    let _cache = Runtime::isolated().enter();
    let test = async |browser: &Browser, (): &()| {
        browser.expect("hidden-from-all", &[r"call \.show_keys\(\) on the actuator"]).await;

        let only_dry_runs = |request: &Parts| match request.uri.query() {
            Some(query) if query.contains("dry_run") => Ok("ada".to_owned()),
            _ => Err(Denied::Forbidden),
        };
        browser.visit(&page_of(HydraCacheActuator::discover().writes(only_dry_runs)).await.1).await;
        browser.show("functions/token.member").await;
        browser.expect("forbidden", &["does not allow you to see them"]).await;
        browser.click_until("Invalidate entries…", "document.querySelector('dialog[open]')").await;
        browser.click("Invalidate 1 entry").await;
        browser.until(&format!("/Nothing was changed.*you may not change caches/.test({DIALOG})")).await;
        browser.until("document.querySelector('dialog[open] [name=token]')").await;
        browser.run("history.back()").await;
        browser.until("!document.querySelector('dialog[open]')").await;
        expect_only_refusals(browser).await;
    };
    Browser::test_at(async || page_of(HydraCacheActuator::discover()).await, test).await;
}
