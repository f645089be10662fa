//! A TCP proxy in front of a test server, which can freeze a client, forge an answer, and fail over.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;

pub(crate) struct Proxy {
    pub(crate) url: String,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    target: String,
    sockets: Vec<TcpStream>,
    /// The text of a request, and what its client gets instead of all further answers.
    trap: Option<(&'static str, Vec<u8>)>,
    has_trapped: bool,
}

fn address(url: &str) -> &str {
    url.rsplit('@').next().unwrap().split('/').next().unwrap()
}

impl Proxy {
    pub(crate) fn to(url: &str) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let state = Arc::new(Mutex::new(State { target: address(url).to_owned(), ..State::default() }));
        let proxy = Self {
            url: url.replace(address(url), &listener.local_addr().unwrap().to_string()),
            state: Arc::clone(&state),
        };
        thread::spawn(move || listener.incoming().flatten().for_each(|client| serve(client, &state)));
        proxy
    }

    /// The next statement with this text runs. Its client then gets only `answer`. With an empty one, the
    /// client seems frozen.
    pub(crate) fn trap(&self, statement: &'static str, answer: Vec<u8>) {
        self.state.lock().unwrap().trap = Some((statement, answer));
    }

    pub(crate) fn has_trapped(&self) -> bool {
        self.state.lock().unwrap().has_trapped
    }

    /// Closes all connections. New ones go to another server.
    pub(crate) fn fail_over(&self, url: &str) {
        let mut state = self.state.lock().unwrap();
        address(url).clone_into(&mut state.target);
        for socket in state.sockets.drain(..) {
            let _ = socket.shutdown(Shutdown::Both);
        }
    }
}

fn serve(mut client: TcpStream, state: &Arc<Mutex<State>>) {
    let mut server = TcpStream::connect(&state.lock().unwrap().target).unwrap();
    let copies = || [&client, &server].map(|socket| socket.try_clone().unwrap());
    state.lock().unwrap().sockets.extend(copies());
    let ([mut requests, mut answers], forged) = (copies(), Arc::new(Mutex::new(None)));
    let (state, shared, forge) = (Arc::clone(state), Arc::clone(state), Arc::clone(&forged));
    thread::spawn(move || {
        let mut armed = None;
        while let Some(request) = next(&mut requests) {
            let text = String::from_utf8_lossy(&request).to_lowercase();
            armed = armed
                .or_else(|| state.lock().unwrap().trap.take_if(|(statement, _)| text.contains(*statement)));
            // In MySQL, 22 only prepares a statement, and the next request runs it.
            if request.get(4) != Some(&22)
                && let Some((_, answer)) = armed.take()
            {
                *forge.lock().unwrap() = Some(answer);
            }
            let _ = server.write_all(&request);
        }
    });
    thread::spawn(move || {
        while let Some(answer) = next(&mut answers) {
            let instead = forged.lock().unwrap().take();
            let _ = client.write_all(instead.as_ref().unwrap_or(&answer));
            if let Some(instead) = instead {
                if !instead.is_empty() {
                    let _ = client.shutdown(Shutdown::Write);
                }
                shared.lock().unwrap().has_trapped = true;
                return;
            }
        }
    });
}

fn next(socket: &mut TcpStream) -> Option<Vec<u8>> {
    let mut bytes = vec![0; 1 << 16];
    let length = socket.read(&mut bytes).ok().filter(|length| *length > 0)?;
    bytes.truncate(length);
    Some(bytes)
}
