//! `runner MODULE.wasm`: calls each function that the module exports, in a new page of Chromium.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};
use tiny_http::{Header, Response, Server};
use wasm_bindgen_cli_support::Bindgen;

/// In milliseconds. No case waits for more than a few seconds.
const HANGS_AFTER: u32 = 60_000;

fn main() -> anyhow::Result<()> {
    let module = std::env::args().nth(1).context("name the module")?;
    let driver = std::env::var("HYDRACACHE_TEST_WEBDRIVER").context("set HYDRACACHE_TEST_WEBDRIVER")?;
    let folder = tempfile::tempdir()?;
    Bindgen::new()
        .input_path(module)
        .out_name("cases")
        .web(true)?
        .omit_default_module_path(false)
        .generate(&folder)?;
    let page = serve(folder.path().to_owned())?;

    let browser = Browser::open(&driver).with_context(|| format!("ChromeDriver at {driver}"))?;
    let cases: Vec<String> = serde_json::from_value(browser.evaluate(&page, "listCases()")?)?;
    ensure!(!cases.is_empty(), "the module exports no case");
    let mut failed = 0;
    for case in &cases {
        let outcome = browser
            .evaluate(&page, &format!("runCase('{case}')"))
            .unwrap_or_else(|error| error.to_string().into());
        println!("{case}: {}", outcome.as_str().unwrap_or("ok"));
        failed += usize::from(!outcome.is_null());
    }
    ensure!(failed == 0, "{failed} of {} cases failed", cases.len());
    Ok(())
}

/// Returns the URL of the page.
fn serve(folder: PathBuf) -> anyhow::Result<String> {
    let server = Server::http("127.0.0.1:0").map_err(anyhow::Error::from_boxed)?;
    let page = format!("http://{}/", server.server_addr());
    std::thread::spawn(move || {
        for request in server.incoming_requests() {
            let (kind, body) = content(&folder, request.url());
            let kind = Header::from_bytes("content-type", kind).expect("it is ASCII");
            // The page may be gone.
            let _ = request.respond(Response::from_data(body).with_header(kind));
        }
    });
    Ok(page)
}

fn content(folder: &Path, path: &str) -> (&'static str, Vec<u8>) {
    let file = || std::fs::read(folder.join(&path[1..])).expect("wasm-bindgen has written it");
    match path {
        "/" => ("text/html", include_bytes!("page.html").into()),
        "/cases.js" => ("text/javascript", file()),
        "/cases_bg.wasm" => ("application/wasm", file()),
        _ => ("text/plain", Vec::new()),
    }
}

/// The URL of a WebDriver session. Dropping it closes the browser.
struct Browser(String);

impl Browser {
    fn open(driver: &str) -> anyhow::Result<Self> {
        let mut flags = vec!["--headless", "--disable-dev-shm-usage", "--disable-component-update"];
        // Chromium does not start as root with its sandbox.
        flags.extend((std::fs::metadata("/proc/self")?.uid() == 0).then_some("--no-sandbox"));
        let options = json!({ "args": flags });
        let wanted = json!({ "goog:chromeOptions": options, "timeouts": { "script": HANGS_AFTER } });
        let session =
            post(&format!("{driver}/session"), &json!({ "capabilities": { "alwaysMatch": wanted } }))?;
        Ok(Self(format!("{driver}/session/{}", session["sessionId"].as_str().context("no session")?)))
    }

    /// Loads the page anew, and awaits the expression there.
    fn evaluate(&self, page: &str, expression: &str) -> anyhow::Result<Value> {
        post(&format!("{}/url", self.0), &json!({ "url": page }))?;
        post(
            &format!("{}/execute/sync", self.0),
            &json!({ "script": format!("return {expression}"), "args": [] }),
        )
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        let _ = client().delete(&self.0).call();
    }
}

fn post(url: &str, body: &Value) -> anyhow::Result<Value> {
    let mut response = client().post(url).send(body.to_string())?;
    let mut answer: Value = serde_json::from_reader(response.body_mut().as_reader())?;
    ensure!(response.status().is_success(), "{}", answer["value"]["message"]);
    Ok(answer["value"].take())
}

fn client() -> ureq::Agent {
    ureq::Agent::config_builder().proxy(None).http_status_as_error(false).build().into()
}
