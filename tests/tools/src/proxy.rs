//! A TCP proxy in front of a real server. It cuts connections, holds answers back, or forges them.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream, ToSocketAddrs as _};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, OnceLock, Weak, mpsc};
use std::thread;
use std::time::{Duration, Instant};

/// Listens on a free port until the process ends.
#[expect(missing_debug_implementations, reason = "its state contains closures")]
pub struct Proxy {
    /// The URL that [`to`](Self::to) got, with the address of the proxy.
    pub url: String,
    address: SocketAddr,
    shared: Arc<Shared>,
}

#[derive(Default)]
struct Shared {
    state: Mutex<State>,
    released: Condvar,
}

#[derive(Default)]
struct State {
    /// `None` while the server is cut off.
    target: Option<SocketAddr>,
    /// Both sockets of each connection. They close when both directions have ended.
    sockets: Vec<Weak<TcpStream>>,
    /// These stay open, because the server must not learn that a trapped client is gone.
    trapped: Vec<Arc<TcpStream>>,
    connections: usize,
    is_refused: Option<Filter>,
    is_holding: bool,
    is_redis: bool,
    rule: Option<Rule>,
    /// The text of a request, and what its client gets instead of all further answers.
    trap: Option<(&'static str, Vec<u8>)>,
    has_trapped: bool,
}

type Filter = Box<dyn Fn(&TcpStream) -> bool + Send>;

/// Returns the Redis command that is sent instead of the one with this name.
type Rule = Box<dyn Fn(&str) -> Option<Vec<String>> + Send>;

/// The last answer of a connection that has run into the trap.
type Forged = OnceLock<Vec<u8>>;

impl Proxy {
    /// A proxy without a target.
    pub fn start() -> std::io::Result<Self> {
        crate::open_files::raise_limit();
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let proxy = Self { url: String::new(), address: listener.local_addr()?, shared: Arc::default() };
        let shared = Arc::clone(&proxy.shared);
        thread::spawn(move || listener.incoming().flatten().for_each(|client| serve(client, &shared)));
        Ok(proxy)
    }

    /// A proxy in front of the server with this URL.
    pub fn to(url: &str) -> Self {
        let mut proxy = Self::start().unwrap();
        proxy.url = url.replace(host_and_port(url), &proxy.address.to_string());
        proxy.shared.state().is_redis = url.starts_with("redis://");
        proxy.fail_over(url);
        proxy
    }

    /// Where it listens.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Where it forwards to.
    pub fn target(&self) -> Option<SocketAddr> {
        self.shared.state().target
    }

    /// The number of connections that it has forwarded.
    pub fn connections(&self) -> usize {
        self.shared.state().connections
    }

    /// Cuts all connections. New ones go to this address, or with `None` are closed at once.
    pub fn set_target(&self, target: Option<SocketAddr>) {
        let mut state = self.shared.state();
        state.target = target;
        for socket in state.sockets.drain(..).filter_map(|socket| socket.upgrade()) {
            // It may already be closed.
            let _ = socket.shutdown(Shutdown::Both);
        }
    }

    /// Cuts all connections. New ones go to the server with this URL.
    pub fn fail_over(&self, url: &str) {
        // `localhost` also has an address of IPv6, on which a server may not listen.
        let addresses = host_and_port(url).to_socket_addrs().unwrap();
        self.set_target(addresses.min_by_key(SocketAddr::is_ipv6));
    }

    /// Accepts connections and never answers, like a firewall that drops packets.
    pub fn swallow(&self) {
        let hole = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        self.set_target(Some(hole.local_addr().unwrap()));
        thread::spawn(move || hole.incoming().map_while(Result::ok).collect::<Vec<_>>());
    }

    /// Closes each new connection for which the filter holds.
    pub fn refuse(&self, is_refused: impl Fn(&TcpStream) -> bool + Send + 'static) {
        self.shared.state().is_refused = Some(Box::new(is_refused));
    }

    /// Holds back all that the server sends, or lets it pass again.
    pub fn hold(&self, is_holding: bool) {
        self.shared.state().is_holding = is_holding;
        self.shared.released.notify_all();
    }

    /// Replaces Redis commands by their name, as a managed service does.
    pub fn replace(&self, rule: impl Fn(&str) -> Option<Vec<String>> + Send + 'static) {
        self.shared.state().rule = Some(Box::new(rule));
    }

    /// The next SQL statement with this text runs. Its client then gets only `answer`. With an empty one, the
    /// client seems frozen.
    pub fn trap(&self, statement: &'static str, answer: Vec<u8>) {
        self.shared.state().trap = Some((statement, answer));
    }

    /// Whether that statement has run.
    pub fn has_trapped(&self) -> bool {
        self.shared.state().has_trapped
    }
}

/// A Redis command whose answer is this error.
pub fn refusal(error: &str) -> Vec<String> {
    ["EVAL", "return redis.error_reply(ARGV[1])", "0", error].map(str::to_owned).into()
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }
}

fn host_and_port(url: &str) -> &str {
    let (_scheme, rest) = url.split_once("://").unwrap();
    rest.rsplit('@').next().unwrap().split('/').next().unwrap()
}

fn serve(client: TcpStream, shared: &Arc<Shared>) {
    let mut state = shared.state();
    if state.is_refused.as_ref().is_some_and(|is_refused| is_refused(&client)) {
        return;
    }
    let Some(server) = state.target.and_then(|target| TcpStream::connect(target).ok()) else { return };
    state.connections += 1;
    let [client, server] = [client, server].map(Arc::new);
    for socket in [&client, &server] {
        socket.set_nodelay(true).unwrap();
        state.sockets.push(Arc::downgrade(socket));
    }
    let requests = if state.is_redis { pass_commands } else { pass_requests };
    let forged = Arc::new(Forged::new());
    for (from, to, pass) in [(&client, &server, requests), (&server, &client, pass_answers)] {
        let [from, to] = [from, to].map(Arc::clone);
        let (shared, forged) = (Arc::clone(shared), Arc::clone(&forged));
        thread::spawn(move || {
            pass(&from, &to, &shared, &forged);
            if forged.get().is_some() {
                shared.state().trapped.extend([from, to]);
            } else {
                let _ = to.shutdown(Shutdown::Write);
            }
        });
    }
}

fn pass_requests(from: &TcpStream, mut to: &TcpStream, shared: &Shared, forged: &Forged) -> Option<()> {
    let mut buffer = vec![0; 1 << 16];
    let mut armed = None;
    loop {
        let request = read(from, &mut buffer)?;
        let is_in_request = |statement| String::from_utf8_lossy(request).to_lowercase().contains(statement);
        if armed.is_none() {
            armed = shared.state().trap.take_if(|(statement, _)| is_in_request(*statement));
        }
        // In MySQL, 22 only prepares a statement, and the next request runs it.
        if request.get(4) != Some(&22)
            && let Some((_, answer)) = armed.take()
        {
            forged.set(answer).ok()?;
        }
        to.write_all(request).ok()?;
    }
}

fn pass_answers(from: &TcpStream, mut to: &TcpStream, shared: &Shared, forged: &Forged) -> Option<()> {
    let mut buffer = vec![0; 1 << 16];
    loop {
        let answer = read(from, &mut buffer)?;
        drop(shared.released.wait_while(shared.state(), |state| state.is_holding));
        if let Some(instead) = forged.get() {
            if !instead.is_empty() {
                let _ = to.write_all(instead);
                let _ = to.shutdown(Shutdown::Write);
            }
            shared.state().has_trapped = true;
            return None;
        }
        to.write_all(answer).ok()?;
    }
}

fn read<'a>(mut from: &TcpStream, buffer: &'a mut [u8]) -> Option<&'a [u8]> {
    let length = from.read(buffer).ok().filter(|length| *length > 0)?;
    Some(&buffer[..length])
}

fn pass_commands(from: &TcpStream, mut to: &TcpStream, shared: &Shared, _: &Forged) -> Option<()> {
    let mut from = BufReader::new(from);
    loop {
        let mut words = (0..length(&mut from)?).map(|_| word(&mut from)).collect::<Option<Vec<_>>>()?;
        let name = String::from_utf8_lossy(&words[0]).to_uppercase();
        if let Some(other) = shared.state().rule.as_ref().and_then(|rule| rule(&name)) {
            words = other.into_iter().map(String::into_bytes).collect();
        }
        let mut command = format!("*{}\r\n", words.len()).into_bytes();
        for word in words {
            command.extend([format!("${}\r\n", word.len()).as_bytes(), &word, b"\r\n"].concat());
        }
        to.write_all(&command).ok()?;
    }
}

fn length(from: &mut impl BufRead) -> Option<usize> {
    let mut line = String::new();
    from.read_line(&mut line).ok()?;
    line.get(1..)?.trim().parse().ok()
}

fn word(from: &mut impl BufRead) -> Option<Vec<u8>> {
    let mut word = vec![0; length(from)? + 2];
    from.read_exact(&mut word).ok()?;
    word.truncate(word.len() - 2);
    Some(word)
}

/// Another port of a server, on which all bytes take `one_way` in each direction.
pub fn far_away(port: u16, one_way: Duration) -> u16 {
    delayed(&format!("tcp://127.0.0.1:{port}"), 2 * one_way, move || one_way)
}

/// Like [`far_away`], for a URL and a delay that may change. A new connection first waits for `handshake`.
pub fn delayed(
    url: &str,
    handshake: Duration,
    one_way: impl Fn() -> Duration + Clone + Send + 'static,
) -> u16 {
    let target = host_and_port(url).to_owned();
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
    let own = listener.local_addr().unwrap().port();
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let Ok(server) = TcpStream::connect(&target) else { return };
            let one_way = one_way.clone();
            thread::spawn(move || {
                thread::sleep(handshake);
                pass_late(client.try_clone().unwrap(), server.try_clone().unwrap(), one_way.clone());
                pass_late(server, client, one_way);
            });
        }
    });
    own
}

fn pass_late(mut from: TcpStream, mut to: TcpStream, delay: impl Fn() -> Duration + Send + 'static) {
    let (send, on_the_way) = mpsc::channel::<(Instant, Vec<u8>)>();
    to.set_nodelay(true).unwrap();
    thread::spawn(move || {
        let mut bytes = [0; 4096];
        while let Ok(length @ 1..) = from.read(&mut bytes) {
            drop(send.send((Instant::now() + delay(), bytes[..length].to_vec())));
        }
    });
    thread::spawn(move || {
        for (due, bytes) in on_the_way {
            thread::sleep(due.saturating_duration_since(Instant::now()));
            drop(to.write_all(&bytes));
        }
        drop(to.shutdown(Shutdown::Both));
    });
}
