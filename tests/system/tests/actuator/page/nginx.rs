//! The page behind the real nginx: under a prefix, behind a login, and while the application restarts.

use std::fs;
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command};

use hydracache::actuator::{self, BearerToken, HydraCacheActuator};
use hydracache::{HydraCache, Runtime, cached};
use tempfile::TempDir;
use test_fixtures::browser::Browser;
use test_tools::ports;
use test_tools::proxy::Proxy;
use test_tools::wait::until;

const TOKEN: &str = "a-long-random-text";

/// `/locked/` does not pass the login on, so the application cannot tell that there is one.
const SETTINGS: &str = r#"
    daemon off; master_process off; pid pid; error_log errors; events {}
    http {
        log_format short '$status $request_uri';
        access_log requests short;
        client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp;
        uwsgi_temp_path temp; scgi_temp_path temp;
        server {
            listen FRONT;
            location /cache/ { proxy_pass http://BACK/; }
            location /locked/ {
                auth_basic operators; auth_basic_user_file users;
                proxy_set_header Authorization "";
                proxy_pass http://BACK/;
            }
        }
    }"#;

#[cached(name = "notes.get")]
fn note(id: u8) -> u8 {
    id
}

/// An application with its actuator on a port of its own.
struct Application {
    cache: HydraCache,
    address: SocketAddr,
}

impl Application {
    async fn start() -> Self {
        let runtime = Runtime::builder().cache(HydraCache::local()).build().unwrap();
        let routes = HydraCacheActuator::new(runtime.clone().into())
            .writes(BearerToken::new(TOKEN))
            .show_keys()
            .routes();
        runtime.sync_scope(|| note(1));
        let port = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = port.local_addr().unwrap();
        tokio::spawn(actuator::serve(port, routes, std::future::pending()));
        Self { cache: runtime.default_cache().clone(), address }
    }

    /// Invalidates a tag, and waits until the page lists that.
    async fn cause_event(&self, tag: &str, browser: &Browser) {
        self.cache.invalidate_tag(tag).await.unwrap();
        browser.until(&format!("document.querySelector('.events').textContent.includes('{tag}')")).await;
    }
}

/// nginx in front of an application. Dropping it kills the process.
struct Nginx {
    process: Child,
    folder: TempDir,
    address: SocketAddr,
    /// The way to the application, which a test can cut.
    back: Proxy,
    application: Application,
}

impl Nginx {
    async fn start() -> Self {
        let application = Application::start().await;
        let back = Proxy::start().unwrap();
        back.set_target(Some(application.address));
        let folder = tempfile::tempdir().unwrap();
        let address = ports::free_address();
        let settings =
            SETTINGS.replace("FRONT", &address.to_string()).replace("BACK", &back.address().to_string());
        fs::write(folder.path().join("nginx.conf"), settings).unwrap();
        fs::write(folder.path().join("users"), "ops:{PLAIN}sesame\n").unwrap();
        let process = Command::new(program()).arg("-p").arg(folder.path()).args(["-c", "nginx.conf"]).spawn();
        let process = process.expect("nginx is installed; `cargo xtask test` does that");
        let nginx = Self { process, folder, address, back, application };
        until("nginx listens", async || TcpStream::connect(address).is_ok()).await;
        nginx
    }

    /// The status and the path of each request that has ended.
    fn requests(&self) -> String {
        fs::read_to_string(self.folder.path().join("requests")).unwrap()
    }

    /// Keeps the application away until nginx has answered for it that there are no events.
    async fn interrupt(&self, next: &Application) {
        let refusals = || self.requests().matches("502 /cache/events").count();
        let before = refusals();
        self.back.set_target(None);
        until("the page asks for events again", async || refusals() > before).await;
        self.back.set_target(Some(next.address));
    }
}

impl Drop for Nginx {
    fn drop(&mut self) {
        // Both fail only if the process has already exited.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Debian puts nginx into a folder that is not in the `PATH` of ordinary users.
fn program() -> PathBuf {
    let of_debian = Path::new("/usr/sbin/nginx");
    if of_debian.is_file() { of_debian.into() } else { "nginx".into() }
}

async fn at_prefix() -> (Nginx, String) {
    let nginx = Nginx::start().await;
    let page = format!("http://{}/cache/ui/", nginx.address);
    (nginx, page)
}

/// The browser logs each request that fails. Nothing else may be on its console.
async fn expect_only_failed_requests(browser: &Browser) {
    for message in browser.console().await {
        assert!(message.contains("Failed to load resource"), "{message}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn events_go_on_after_a_restart_and_none_is_shown_twice() {
    Browser::test_at(at_prefix, async |browser, nginx| {
        browser.show("activity").await;
        nginx.application.cause_event("note:before", browser).await;

        let restarted = Application::start().await;
        nginx.interrupt(&restarted).await;
        restarted.cause_event("note:after", browser).await;

        // The application that is still running sends its latest events again.
        nginx.interrupt(&restarted).await;
        restarted.cause_event("note:last", browser).await;
        assert_eq!(browser.value("document.querySelectorAll('.events tbody tr').length").await, 3);
        browser.until("document.querySelector('.tools').textContent.includes('Live')").await;
        browser.keep_picture("nginx-restart").await;
        expect_only_failed_requests(browser).await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_page_asks_only_below_its_prefix() {
    // As with `docker run -p`, the browser sees another port than nginx, so no redirect of nginx works.
    let start = async || {
        let nginx = Nginx::start().await;
        let mapped = Proxy::start().unwrap();
        mapped.set_target(Some(nginx.address));
        let page = format!("http://{}/cache/ui/", mapped.address());
        (nginx, page)
    };
    Browser::test_at(start, async |browser, nginx| {
        browser.keep_picture("nginx-prefix").await;
        for view in ["functions/notes.get", "activity", "memory"] {
            browser.show(view).await;
        }
        let requests = nginx.requests();
        assert!(requests.lines().all(|request| request.contains(" /cache/")), "{requests}");
    })
    .await;
}

/// Is refused with a wrong token, and then invalidates the entry with the right one.
async fn invalidate_with_token(browser: &Browser) {
    browser.hold_messages().await;
    browser.show("functions/notes.get").await;
    browser.click_until("Invalidate entries…", "document.querySelector('dialog[open] [name=token]')").await;
    browser.write("input[name=token]", "wrong\n").await;
    browser.until("document.querySelector('dialog').textContent.includes('That token was refused')").await;
    browser.write("input[name=token]", &format!("{TOKEN}\n")).await;
    browser.click("Invalidate 1 entry").await;
    browser.until_message("Invalidated 1 entry.").await;
    browser.show("activity").await;
    browser.until("document.querySelector('.events').textContent.includes('an operator')").await;
    assert_eq!(browser.value("document.querySelector('.silence')").await, serde_json::Value::Null);
    expect_only_failed_requests(browser).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_token_works_with_and_without_a_login() {
    Browser::test_at(at_prefix, async |browser, nginx| {
        invalidate_with_token(browser).await;

        let next = Application::start().await;
        nginx.back.set_target(Some(next.address));
        // The browser keeps the login of an address, as it keeps one that was typed.
        browser.visit(&format!("http://ops:sesame@{}/locked/ui/", nginx.address)).await;
        browser.visit(&format!("http://{}/locked/ui/", nginx.address)).await;
        invalidate_with_token(browser).await;
        browser.keep_picture("nginx-login").await;
    })
    .await;
}
