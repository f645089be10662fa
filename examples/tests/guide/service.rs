//! The service, in real processes on one Redis.

use std::cell::RefCell;
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};
use std::rc::Rc;
use std::thread;

use test_tools::proxy::Proxy;
use test_tools::wait::until_blocking;

use super::{blocks, code, replay};

const SERVICE: &str = include_str!("../../../docs/guide/invalidation.md");
const SEVERAL: &str = include_str!("../../../docs/guide/several_processes.md");
const CHECK: &str = include_str!("../../../docs/guide/fix_mode.md");

#[test]
fn the_blocks_of_the_pages_make_up_the_program() {
    let [install, layer] = blocks(SEVERAL, "rust,ignore").try_into().unwrap();
    let [_program, check, _audit] = blocks(CHECK, "rust,ignore").try_into().unwrap();
    // Here, the service shares its package with other programs.
    let check = check.replace(".run()", r#".directory("src/bin/users.rs").run()"#);
    let service = blocks(SERVICE, "rust,ignore").join("\n");
    let service = service.replace(".nest_service", &format!("{layer}        .nest_service"));
    let program = code(include_str!("../../src/bin/users.rs"));
    let (without_audit, _) = program.split_once("\n#[hydracache::test(audit").unwrap();
    assert_eq!([&service, install, &check].join("\n"), without_audit);
}

#[test]
fn two_replicas_answer_as_the_pages_show() {
    let Some(site) = Site::new() else { return };
    let replicas = [site.start(&[]), site.start(&[])];
    let curl = |command: &[&str]| {
        let (host, path) = command.last().unwrap().split_once('/').unwrap();
        let replica = &replicas[usize::from(host.ends_with(":3001"))];
        match command {
            ["curl", _] => replica.get_without_cookie(path),
            ["curl", "-b", "jar", _] => replica.get(path),
            ["curl", "-X", "PUT", "-d", name, _] | ["curl", "-c", "jar", "-X", "PUT", "-d", name, _] => {
                replica.put(path, name)
            }
            _ => panic!("unknown command: {command:?}"),
        }
    };
    replay(SERVICE, curl);
    replay(SEVERAL, curl);

    let [writer, reader] = &replicas;
    let has_new_row = || ["users", "users/8"].map(|path| reader.get(path).contains("Edsger"));
    assert_eq!(has_new_row(), [false; 2]);
    writer.put("users/8", "Edsger");
    assert_eq!(has_new_row(), [true; 2]);
    assert!(reader.get("cache/ui/").starts_with("<!"));
}

#[test]
fn without_redis_the_replicas_keep_caching_and_only_the_cookie_asks_for_it() {
    let Some(mut site) = Site::new() else { return };
    let proxy = Proxy::to(&site.redis);
    site.redis.clone_from(&proxy.url);
    let [writer, reader] = [site.start(&[]), site.start(&[])];
    reader.get("users/7");
    assert_eq!(*site.cookie.borrow(), "", "a read sets no cookie");
    writer.put("users/7", "Ada");
    assert!(reader.get("users/7").contains("Ada"));

    proxy.set_target(None);
    for _ in 0..20 {
        assert!(
            reader.get("users/7").contains("Ada") && reader.get_without_cookie("users/7").contains("Ada")
        );
    }
    assert_eq!(reader.metric("hydracache_catch_up_failures_total"), 20);
    assert!(reader.metric("hydracache_bus_flushes_total") < 5, "only `max_lag` flushes");
    writer.request("PUT", "users/7", "", "Grace");
    assert!(writer.get("users/7").contains("Grace"));
    until_blocking("`max_lag` has passed", || reader.get("users/7").contains("Grace"));
}

#[tokio::test]
async fn a_deploy_with_caching_off_first_leaves_no_old_value() {
    for switch in ["HYDRACACHE_ENABLED", "HYDRACACHE_FUNCTIONS__USERS_GET__ENABLED"] {
        let Some(site) = Site::new() else { return };
        let first_step = site.start(&[(switch, "false")]);
        site.write_as_old_release("Ada").await;
        assert!(first_step.get("users/7").contains("Ada"));
        site.write_as_old_release("Grace").await;
        assert!(first_step.get("users/7").contains("Grace"), "{switch}");
        site.write_as_old_release("Edsger").await;

        let second_step = site.start(&[]);
        assert!(second_step.get("users/7").contains("Edsger"), "{switch}");
        first_step.put("users/7", "Barbara");
        assert!(second_step.get("users/7").contains("Barbara"), "{switch}");
    }
}

/// A database and a stream that no other test uses.
struct Site {
    folder: tempfile::TempDir,
    redis: String,
    name: String,
    /// The cookie jar of its only client.
    cookie: Rc<RefCell<String>>,
}

impl Site {
    fn new() -> Option<Self> {
        let name = format!("test-{}", fastrand::u64(..));
        Some(Self {
            redis: test_tools::servers::redis()?,
            folder: tempfile::tempdir().unwrap(),
            name,
            cookie: Rc::default(),
        })
    }

    fn database(&self) -> String {
        format!("sqlite:{}?mode=rwc", self.folder.path().join("users.db").display())
    }

    /// Replaces each variable that the service reads, so that it never gets those of the developer.
    fn start(&self, settings: &[(&str, &str)]) -> Replica {
        let mut program = Command::new(env!("CARGO_BIN_EXE_users"));
        program.env("DATABASE_URL", self.database()).env("REDIS_URL", &self.redis);
        program.env("APP_ENV", &self.name).env("LISTEN", "127.0.0.1:0").envs(settings.iter().copied());
        // On a busy machine, `try_catch_up` must not give up.
        program.env("HYDRACACHE_CACHES__DEFAULT__TIER_TIMEOUT", "30s");
        let mut process = program.stdout(Stdio::piped()).spawn().unwrap();
        let mut log = BufReader::new(process.stdout.take().unwrap()).lines().map(Result::unwrap);
        let host = log.find_map(|line| line.strip_prefix("listening on http://").map(str::to_owned));
        thread::spawn(move || log.for_each(|line| println!("{line}")));
        Replica { process, host: host.expect("the service starts"), cookie: Rc::clone(&self.cookie) }
    }

    /// A release without the attributes only runs the statement.
    async fn write_as_old_release(&self, name: &str) {
        let db = sqlx::SqlitePool::connect(&self.database()).await.unwrap();
        sqlx::query("replace into users values (7, $1)").bind(name).execute(&db).await.unwrap();
        db.close().await;
    }
}

struct Replica {
    process: Child,
    host: String,
    cookie: Rc<RefCell<String>>,
}

impl Replica {
    fn get(&self, path: &str) -> String {
        let cookie = self.cookie.borrow().clone();
        self.request("GET", path, &cookie, "")
    }

    fn get_without_cookie(&self, path: &str) -> String {
        self.request("GET", path, "", "")
    }

    /// On a busy machine, a write may stay unconfirmed. Only a confirmed one binds other replicas.
    fn put(&self, path: &str, name: &str) -> String {
        for _ in 0..1000 {
            let before = self.metric("hydracache_unconfirmed_writes_total");
            let answer = self.request("PUT", path, "", name);
            if self.metric("hydracache_unconfirmed_writes_total") == before {
                return answer;
            }
        }
        panic!("Redis confirms no write");
    }

    fn metric(&self, name: &str) -> u64 {
        let metrics = self.get("cache/metrics");
        let line = metrics.lines().find(|line| line.starts_with(name)).unwrap();
        line.rsplit_once(' ').unwrap().1.parse().unwrap()
    }

    fn request(&self, method: &str, path: &str, cookie: &str, body: &str) -> String {
        let mut connection = TcpStream::connect(&self.host).unwrap();
        // Browsers also send the cookies of other programs, which need not be ASCII.
        let cookies = format!("cookie: city=Zürich; {cookie}");
        let headers = format!("host: {}\r\n{cookies}\r\ncontent-length: {}", self.host, body.len());
        write!(connection, "{method} /{path} HTTP/1.0\r\n{headers}\r\n\r\n{body}").unwrap();
        let response = io::read_to_string(connection).unwrap();
        let (head, body) = response.split_once("\r\n\r\n").unwrap();
        if let Some((_, cookie)) = head.split_once("set-cookie: ") {
            self.cookie.replace(cookie.split_once(';').unwrap().0.to_owned());
        }
        body.to_owned()
    }
}

impl Drop for Replica {
    fn drop(&mut self) {
        let _ = (self.process.kill(), self.process.wait());
    }
}
