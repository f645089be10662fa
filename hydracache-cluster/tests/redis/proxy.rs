//! A proxy in front of a real server, which answers some commands as a managed service does, or holds answers
//! back.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use crate::server::Server;

/// Returns the command that is sent instead of the one with this name.
type Rule = Box<dyn Fn(&str) -> Option<Vec<String>> + Send>;

#[derive(Default)]
struct State {
    rule: Option<Rule>,
    is_holding: bool,
    connections: usize,
}

pub(crate) struct Proxy {
    pub(crate) url: String,
    state: Arc<(Mutex<State>, Condvar)>,
}

/// A command whose answer is this error.
pub(crate) fn refusal(error: &str) -> Vec<String> {
    ["EVAL", "return redis.error_reply(ARGV[1])", "0", error].map(str::to_owned).into()
}

impl Proxy {
    pub(crate) fn to(server: &Server) -> Self {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let proxy =
            Self { url: format!("redis://{}", listener.local_addr().unwrap()), state: Arc::default() };
        let (state, port) = (Arc::clone(&proxy.state), server.port);
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let Ok(server) = TcpStream::connect((Ipv4Addr::LOCALHOST, port)) else { return };
                state.0.lock().unwrap().connections += 1;
                for (from, to, pass) in
                    [(&client, &server, commands as fn(_, _, &_) -> _), (&server, &client, answers)]
                {
                    let (from, to, state) =
                        (from.try_clone().unwrap(), to.try_clone().unwrap(), Arc::clone(&state));
                    to.set_nodelay(true).unwrap();
                    thread::spawn(move || {
                        pass(from, to.try_clone().unwrap(), &state);
                        drop(to.shutdown(Shutdown::Both));
                    });
                }
            }
        });
        proxy
    }

    pub(crate) fn replace(&self, rule: impl Fn(&str) -> Option<Vec<String>> + Send + 'static) {
        self.state.0.lock().unwrap().rule = Some(Box::new(rule));
    }

    /// Holds back all that the server sends, or lets it pass again.
    pub(crate) fn hold(&self, is_holding: bool) {
        self.state.0.lock().unwrap().is_holding = is_holding;
        self.state.1.notify_all();
    }

    pub(crate) fn connections(&self) -> usize {
        self.state.0.lock().unwrap().connections
    }
}

fn commands(from: TcpStream, mut to: TcpStream, state: &(Mutex<State>, Condvar)) -> Option<()> {
    let mut from = BufReader::new(from);
    loop {
        let mut words = (0..length(&mut from)?).map(|_| word(&mut from)).collect::<Option<Vec<_>>>()?;
        let name = String::from_utf8_lossy(&words[0]).to_uppercase();
        if let Some(other) = state.0.lock().unwrap().rule.as_ref().and_then(|rule| rule(&name)) {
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

fn answers(mut from: TcpStream, mut to: TcpStream, state: &(Mutex<State>, Condvar)) -> Option<()> {
    let mut bytes = [0; 4096];
    loop {
        let length = from.read(&mut bytes).ok().filter(|length| *length > 0)?;
        drop(state.1.wait_while(state.0.lock().unwrap(), |state| state.is_holding));
        to.write_all(&bytes[..length]).ok()?;
    }
}

/// Another port of a server, on which all bytes take `one_way` in each direction.
pub(crate) fn far_away(server: &Server, one_way: Duration) -> u16 {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
    let (own, port) = (listener.local_addr().unwrap().port(), server.port);
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let Ok(server) = TcpStream::connect((Ipv4Addr::LOCALHOST, port)) else { return };
            thread::spawn(move || {
                // The handshake of TCP.
                thread::sleep(2 * one_way);
                pass_late(client.try_clone().unwrap(), server.try_clone().unwrap(), one_way);
                pass_late(server, client, one_way);
            });
        }
    });
    own
}

fn pass_late(mut from: TcpStream, mut to: TcpStream, delay: Duration) {
    let (send, on_the_way) = mpsc::channel();
    to.set_nodelay(true).unwrap();
    thread::spawn(move || {
        let mut bytes = [0; 4096];
        while let Ok(length @ 1..) = from.read(&mut bytes) {
            drop(send.send((Instant::now(), bytes[..length].to_vec())));
        }
    });
    thread::spawn(move || {
        for (sent_at, bytes) in on_the_way {
            thread::sleep(delay.saturating_sub(sent_at.elapsed()));
            drop(to.write_all(&bytes));
        }
        drop(to.shutdown(Shutdown::Both));
    });
}
