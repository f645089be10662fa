//! A client of rust-analyzer, which asks one thing at a time over the Language Server Protocol.

use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::io::{BufRead, BufReader, Write as _};
use std::path::Path;
use std::process::{ChildStdin, Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_encode};
use serde_json::{Value, json};
use xtask_lib::servers::{Process, kill_on_drop};

/// A longer silence is a hang. The start includes a build of the macros.
const SILENCE: Duration = Duration::from_secs(900);

/// The codes of a request that a change of a file has overtaken.
const OVERTAKEN: [i64; 2] = [-32801, -32802];

const ATTEMPTS: usize = 100;

pub(super) struct Server {
    process: Process,
    input: ChildStdin,
    messages: Receiver<anyhow::Result<Value>>,
    /// Numbers the requests, and the versions of files.
    counter: Cell<u64>,
    opened: RefCell<HashSet<String>>,
    /// The kinds of tokens, which answers refer to by their index.
    pub(super) token_kinds: Value,
}

impl Server {
    /// Returns when the server has loaded the package in `root`.
    pub(super) fn start(mut command: Command, root: &Path) -> anyhow::Result<Self> {
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut process = kill_on_drop(command.spawn().context("cannot start rust-analyzer")?);
        let input = process.stdin.take().expect("it is piped");
        let mut output = BufReader::new(process.stdout.take().expect("it is piped"));
        let (sender, messages) = mpsc::channel();
        std::thread::spawn(move || {
            loop {
                let message = read_message(&mut output);
                let is_last = message.is_err();
                if sender.send(message).is_err() || is_last {
                    return;
                }
            }
        });
        let mut server = Self {
            process,
            input,
            messages,
            counter: Cell::new(0),
            opened: RefCell::default(),
            token_kinds: Value::Null,
        };
        let offered = server.ask("initialize", &settings(root))?;
        server.token_kinds =
            offered["capabilities"]["semanticTokensProvider"]["legend"]["tokenTypes"].clone();
        server.send(json!({ "method": "initialized", "params": {} }))?;
        while server.receive()?["params"]["quiescent"] != true {}
        Ok(server)
    }

    /// Replaces the text of a file, without saving it.
    pub(super) fn show(&self, path: &Path, text: &str) -> anyhow::Result<()> {
        let uri = uri(path);
        let version = self.next_number();
        if self.opened.borrow_mut().insert(uri.clone()) {
            let file = json!({ "uri": uri, "version": version, "languageId": "rust", "text": text });
            return self
                .send(json!({ "method": "textDocument/didOpen", "params": { "textDocument": file } }));
        }
        let file = json!({ "uri": uri, "version": version });
        let change = json!({ "textDocument": file, "contentChanges": [{ "text": text }] });
        self.send(json!({ "method": "textDocument/didChange", "params": change }))
    }

    pub(super) fn ask(&self, method: &str, parameters: &Value) -> anyhow::Result<Value> {
        for _ in 0..ATTEMPTS {
            let id = self.next_number();
            self.send(json!({ "id": id, "method": method, "params": parameters }))?;
            let mut answer = self.receive()?;
            while answer["id"] != id || answer.get("method").is_some() {
                answer = self.receive()?;
            }
            match answer["error"]["code"].as_i64() {
                None => return Ok(answer["result"].take()),
                Some(code) if OVERTAKEN.contains(&code) => {}
                Some(_) => bail!("{method}: {}", answer["error"]["message"]),
            }
        }
        bail!("{method} was cancelled {ATTEMPTS} times")
    }

    pub(super) fn stop(mut self) -> anyhow::Result<()> {
        self.ask("shutdown", &Value::Null)?;
        self.send(json!({ "method": "exit" }))?;
        self.process.wait()?;
        Ok(())
    }

    fn next_number(&self) -> u64 {
        self.counter.replace(self.counter.get() + 1)
    }

    fn send(&self, mut message: Value) -> anyhow::Result<()> {
        message["jsonrpc"] = "2.0".into();
        let body = message.to_string();
        write!(&self.input, "Content-Length: {}\r\n\r\n{body}", body.len()).context("rust-analyzer has ended")
    }

    /// Also answers the server's own requests, for which it may wait.
    fn receive(&self) -> anyhow::Result<Value> {
        let message = self.messages.recv_timeout(SILENCE).context("rust-analyzer does not answer")??;
        if let (Some(_), Some(id)) = (message.get("method"), message.get("id")) {
            self.send(json!({ "id": id, "result": null }))?;
        }
        Ok(message)
    }
}

fn settings(root: &Path) -> Value {
    json!({
        "rootUri": uri(root),
        "initializationOptions": {
            "checkOnSave": false,
            "cachePriming": { "enable": false },
            "numThreads": 1,
            "cargo": { "allTargets": false },
            "completion": { "autoimport": { "enable": false } },
        },
        "capabilities": {
            "textDocument": { "hover": { "contentFormat": ["markdown"] }, "diagnostic": {} },
            "experimental": { "serverStatusNotification": true },
        },
    })
}

fn read_message(output: &mut impl BufRead) -> anyhow::Result<Value> {
    let mut header = String::new();
    while !header.ends_with("\r\n\r\n") {
        ensure!(output.read_line(&mut header)? > 0, "rust-analyzer has ended");
    }
    let length = header.lines().find_map(|line| line.strip_prefix("Content-Length: "));
    let mut body = vec![0; length.context("a message has no length")?.parse()?];
    output.read_exact(&mut body)?;
    Ok(serde_json::from_slice(&body)?)
}

pub(super) fn uri(path: &Path) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'_').remove(b'.');
    format!("file://{}", percent_encode(path.as_os_str().as_encoded_bytes(), ESCAPED))
}
