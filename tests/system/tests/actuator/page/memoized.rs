//! Functions with `#[memoize]` on the overview.

use axum::routing::get;
use axum::{Json, Router};
use hydracache::actuator::{BearerToken, HydraCacheActuator};
use hydracache::{Runtime, cached, memoize};
use serde_json::{Value, json};
use test_fixtures::browser::Browser;

#[memoize(max_capacity = "unlimited")]
fn fibonacci(n: u64) -> u64 {
    if n < 2 { n } else { fibonacci(n - 1) + fibonacci(n - 2) }
}

#[memoize(max_capacity = 1)]
fn slug(title: &str) -> String {
    title.to_lowercase()
}

#[cached]
fn title(id: u64) -> String {
    format!("Post {id}")
}

const TOKEN: &str = "a long and random text";

/// The cells of the two functions above. Other tests of this program have memoized functions too.
const ROWS: &str = "[...document.querySelectorAll('.memoized tbody tr')]
    .map((row) => [...row.cells].map((cell) => cell.textContent))
    .filter(([name]) => /::(fibonacci|slug)$/.test(name))";

/// Returns the address of the page.
pub(super) async fn serve(routes: Router) -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let page = format!("http://{}/ui/", listener.local_addr().unwrap());
    tokio::spawn(async { axum::serve(listener, routes).await });
    page
}

/// A page without writes, whose `/functions` returns this list.
async fn serve_list(list: &Value) -> String {
    let routes = Router::new().route("/functions", get(Json(list.clone())));
    serve(routes.fallback_service(HydraCacheActuator::discover().routes())).await
}

async fn assert_readable(browser: &Browser, picture: &str) {
    for width in [375, 1440] {
        browser.resize(width, 1000).await;
        browser.keep_picture(&format!("{picture}-{width}")).await;
        assert_eq!(browser.problems().await, [""; 0], "at {width} pixels");
    }
}

async fn clear_fibonacci(browser: &Browser) {
    let button = concat!("Clear ", module_path!(), "::fibonacci");
    browser.click_until(button, "document.querySelector('dialog[open] input')").await;
    browser.write("dialog input[name=token]", TOKEN).await;
    browser.click("Continue").await;
    browser.until("document.querySelector('dialog').innerText.includes('in this process only')").await;
    assert_eq!(fibonacci::stats().entries, 51, "nothing changes before the confirmation");
    browser.click("Clear 51 entries").await;
    browser.until(&format!("{ROWS}[0][5] === '0'")).await;
    let messages = browser.console().await;
    assert!(messages.iter().all(|line| line.contains("403")), "only requests without a token: {messages:?}");
}

#[tokio::test]
async fn memoized_functions_are_listed_and_cleared() {
    let _cache = Runtime::isolated().enter();
    let routes = HydraCacheActuator::discover().writes(BearerToken::new(TOKEN)).routes();
    fibonacci(50);
    for id in [1, 1, 1, 2] {
        slug(&title(id));
    }
    let test = async |browser: &Browser, (): &()| {
        let rows = json!([
            ["memoized::fibonacci", "48.5%", "48", "51", "0", "51", "unlimited", "Clear"],
            ["memoized::slug", "50.0%", "2", "2", "1", "1", "1", "Clear"],
        ]);
        assert_eq!(browser.value(ROWS).await, rows);
        assert_readable(browser, "memoized").await;
        clear_fibonacci(browser).await;
        assert_eq!((fibonacci::stats().entries, slug::stats().entries), (0, 1));

        // A program can have only memoized functions. The name of a trait method looks like markup.
        let mut list = browser.value("fetch('../functions').then((answer) => answer.json())").await;
        list["functions"] = json!([]);
        let mut functions = list["memoized"].as_array_mut().unwrap().iter_mut();
        let found = functions.find(|function| function["name"] == concat!(module_path!(), "::slug"));
        found.unwrap()["name"] = json!("<A as B>::slug");
        browser.visit(&serve_list(&list).await).await;
        assert_eq!(browser.value(ROWS).await[1], json!(["<A as B>::slug", "50.0%", "2", "2", "1", "1", "1"]));
        assert_readable(browser, "only-memoized").await;
    };
    Browser::test_at(async || ((), serve(routes).await), test).await;
}
