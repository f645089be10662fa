//! A browser with the page of the actuator, or of the sandbox.

use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use thirtyfour::extensions::query::ElementQueryable;
use thirtyfour::{By, ChromiumLikeCapabilities, DesiredCapabilities, LoggingPrefsLogLevel, WebDriver};

/// How long something on the page may take. Servers with little time for us are slow.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The pause between two looks at the page.
const PAUSE: Duration = Duration::from_millis(20);

/// Whether the list of functions is there, a view of the sandbox, or a view of several caches.
const LOADED: &str = "document.querySelector('tbody tr, .lab-heading, h1.title ~ h1.title')";

/// The target directory. Cargo gives a library no `CARGO_TARGET_TMPDIR`, and the place of a test program
/// depends on its version.
static TARGET: LazyLock<PathBuf> = LazyLock::new(|| {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["metadata", "--no-deps", "--format-version=1"]).current_dir(env!("CARGO_MANIFEST_DIR"));
    let metadata: Value = serde_json::from_slice(&cargo.output().unwrap().stdout).unwrap();
    metadata["target_directory"].as_str().unwrap().into()
});

/// Collects the timers that end a message, instead of starting them. Their ids are negative.
const HOLD_MESSAGES: &str = "
    const [start, cancel] = [window.setTimeout, window.clearTimeout];
    window.timers = [];
    window.setTimeout = (end, ms, ...rest) => (ms === 4000 ? -timers.push(end) : start(end, ms, ...rest));
    window.clearTimeout = (id) => (id < 0 ? (timers[-id - 1] = () => {}) : cancel(id));";

const MESSAGE: &str = "document.getElementById('said').textContent";

/// A session of ChromeDriver.
#[derive(Debug)]
pub struct Browser {
    driver: WebDriver,
    /// The address of the page.
    pub page: String,
}

/// The running service. Dropping it kills the process.
struct Service(Child);

impl Drop for Service {
    fn drop(&mut self) {
        // Both fail only if the process has already exited.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Starts a service. Returns it with the address of the page.
fn start(mut command: Command) -> (Service, String) {
    let mut process = command.stdout(Stdio::piped()).spawn().unwrap();
    let output = BufReader::new(process.stdout.take().unwrap());
    let service = Service(process);
    let is_page = |line: &String| line.ends_with("/actuator/hydracache/ui/") || line.ends_with("/demo/ui");
    let line =
        output.lines().map(Result::unwrap).find(is_page).expect("the service prints the address of the page");
    let address = line.split(' ').next_back().unwrap().to_owned();
    (service, address)
}

impl Browser {
    /// Runs a test with a service that prints the address of its page, unless there is no browser.
    /// `cargo xtask test` always has one.
    pub async fn test_of(service: Command, test: impl AsyncFnOnce(&Self)) {
        Self::test_at(async || start(service), async |browser, _| test(browser).await).await;
    }

    /// Runs a test with whatever `start` returns beside the address of a page.
    pub async fn test_at<S>(start: impl AsyncFnOnce() -> (S, String), test: impl AsyncFnOnce(&Self, &S)) {
        let Some(driver) = test_tools::servers::server("HYDRACACHE_TEST_WEBDRIVER") else { return };
        let (service, page) = start().await;
        let mut wanted = DesiredCapabilities::chrome();
        wanted.set_headless().unwrap();
        // The sandbox needs privileges that containers lack. This browser only loads our own page.
        wanted.set_no_sandbox().unwrap();
        wanted.set_disable_dev_shm_usage().unwrap();
        wanted.add_arg("--hide-scrollbars").unwrap();
        wanted.set_browser_log_level(LoggingPrefsLogLevel::All).unwrap();
        // This is the default client of `WebDriver`, except that it ignores the proxy of the user's shell.
        let client = reqwest::Client::builder().timeout(Duration::from_mins(2)).no_proxy().build().unwrap();
        let driver = WebDriver::builder(driver, wanted).client(client).await.unwrap();
        let browser = Self { driver, page };
        browser.resize(1440, 1000).await;
        browser.visit(&browser.page).await;
        test(&browser, &service).await;
        assert_eq!(browser.console().await, Vec::<String>::new(), "the page wrote to the console");
        browser.driver.quit().await.unwrap();
    }

    /// Sets the size of the screen in pixels.
    pub async fn resize(&self, width: u32, height: u32) {
        // A window cannot be as narrow as a telephone.
        let screen = json!({"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false});
        self.driver.cdp().send_raw("Emulation.setDeviceMetricsOverride", screen).await.unwrap();
    }

    /// Opens the page at this address, and waits until it has its data.
    pub async fn visit(&self, page: &str) {
        self.driver.goto(page).await.unwrap();
        self.until(LOADED).await;
    }

    /// Loads the page again, and waits until it has its data.
    pub async fn reload(&self) {
        self.driver.refresh().await.unwrap();
        self.until(LOADED).await;
    }

    /// The result of a script with `return`.
    pub async fn run(&self, script: &str) -> Value {
        self.driver.execute(script, Vec::new()).await.unwrap().json().clone()
    }

    /// The value of an expression.
    pub async fn value(&self, expression: &str) -> Value {
        self.run(&format!("return {expression}")).await
    }

    /// Waits until an expression is true. It may read elements that do not exist yet.
    pub async fn until(&self, expression: &str) {
        let started = Instant::now();
        let is_true = format!("try {{ return !!({expression}) }} catch {{ return false }}");
        while self.run(&is_true).await != true {
            if started.elapsed() > TIMEOUT {
                let text = self.value("document.body.innerText").await;
                panic!("`{expression}` did not become true on this page:\n{}", text.as_str().unwrap());
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Keeps each message on the page until the next one. A busy machine could otherwise miss it.
    pub async fn hold_messages(&self) {
        self.run(HOLD_MESSAGES).await;
    }

    /// Waits for a message with this prefix, and returns it.
    pub async fn until_message(&self, prefix: &str) -> String {
        self.until(&format!("{MESSAGE} && {MESSAGE}.startsWith('{prefix}')")).await;
        self.value(MESSAGE).await.as_str().unwrap().to_owned()
    }

    /// Ends the timer of a held message, counted from 0. Returns the message that the page then shows.
    pub async fn message_after_timer(&self, index: usize) -> Value {
        self.run(&format!("timers[{index}](); return {MESSAGE}")).await
    }

    /// Shows a view, for example `memory`, and waits until it has its data.
    pub async fn show(&self, view: &str) {
        self.run(&format!("location.hash = '#/{view}'")).await;
        self.until("document.querySelector('main h1, main h2') && !document.querySelector('main .loading')")
            .await;
    }

    /// Clicks on a button until an expression is true. A click is lost if the page replaces the button at
    /// that moment.
    pub async fn click_until(&self, text: &str, expression: &str) {
        let started = Instant::now();
        loop {
            self.click(text).await;
            let clicked = Instant::now();
            while clicked.elapsed() < TIMEOUT / 10 {
                if self.value(&format!("!!({expression})")).await == true {
                    return;
                }
                tokio::time::sleep(PAUSE).await;
            }
            assert!(started.elapsed() < TIMEOUT, "clicks on `{text}` do not lead to `{expression}`");
        }
    }

    /// Clicks on the button, link or heading with this text or `aria-label`.
    pub async fn click(&self, text: &str) {
        let path =
            format!("//*[self::button or self::a][normalize-space()='{text}' or @aria-label='{text}']");
        self.driver.query(By::XPath(path)).wait(TIMEOUT, PAUSE).first().await.unwrap().click().await.unwrap();
    }

    /// Types into a field.
    pub async fn write(&self, field: &str, text: &str) {
        self.driver.find(By::Css(field)).await.unwrap().send_keys(text).await.unwrap();
    }

    /// More traffic makes a better picture for the README. Without the variable, no test waits here.
    pub async fn gather_traffic_for_picture(&self) {
        if let Ok(seconds) = std::env::var("HYDRACACHE_TEST_PICTURE_AFTER") {
            tokio::time::sleep(Duration::from_secs(seconds.parse().unwrap())).await;
            self.reload().await;
        }
    }

    /// Keeps a picture of the page in the folder `tmp/page` of the target folder.
    pub async fn keep_picture(&self, name: &str) {
        let folder = TARGET.join("tmp/page");
        std::fs::create_dir_all(&folder).unwrap();
        self.driver.screenshot(&folder.join(format!("{name}.png"))).await.unwrap();
    }

    /// Waits for each pattern in the text of the view, which must then be legible on a small and a large
    /// screen.
    pub async fn expect(&self, picture: &str, patterns: &[&str]) {
        for pattern in patterns {
            self.until(&format!("/{pattern}/.test(document.querySelector('main').innerText)")).await;
        }
        for width in [375, 1440] {
            self.resize(width, 900).await;
            self.keep_picture(&format!("{picture}-{width}")).await;
            assert_eq!(self.problems().await, Vec::<String>::new(), "{picture} at {width} pixels");
        }
    }

    /// What a person could not read. See `checks.js`.
    pub async fn problems(&self) -> Vec<String> {
        serde_json::from_value(self.run(include_str!("checks.js")).await).unwrap()
    }

    /// Takes the messages that the page has written since the last call.
    pub async fn console(&self) -> Vec<String> {
        self.driver.browser_log().await.unwrap().into_iter().map(|entry| entry.message).collect()
    }
}
