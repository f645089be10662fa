//! A running sandbox, and requests to it.

use std::io::{BufRead as _, BufReader};
use std::process::{Child, Command, Stdio};

use reqwest::{Client, RequestBuilder};
use serde_json::Value;

use super::sandbox;

pub(super) struct Server {
    process: Child,
    url: String,
}

impl Server {
    pub(super) fn start(arguments: &[&str]) -> Self {
        Self::of(&mut sandbox(arguments))
    }

    pub(super) fn of(command: &mut Command) -> Self {
        command.env("HYDRACACHE_SANDBOX_BIND", "127.0.0.1:0").stdout(Stdio::piped());
        let mut server = Self { process: command.spawn().unwrap(), url: String::new() };
        let output = BufReader::new(server.process.stdout.take().unwrap());
        let line = output.lines().next().expect("the sandbox prints its address").unwrap();
        server.url = line.rsplit(' ').next().unwrap().replace("/demo/ui", "");
        server
    }

    /// `request` is a method and a path.
    pub(super) fn request(&self, request: &str) -> RequestBuilder {
        let (method, path) = request.split_once(' ').unwrap();
        let client = Client::builder().no_proxy().build().unwrap();
        client.request(method.parse().unwrap(), format!("{}{path}", self.url))
    }

    /// The answer to a request, which must have this status.
    pub(super) async fn answer(&self, request: &str, body: impl ToString, status: u16) -> Value {
        let response = self.request(request).body(body.to_string()).send().await.unwrap();
        let (found, text) = (response.status(), response.text().await.unwrap());
        assert_eq!(found, status, "{request}: {text}");
        text.parse().unwrap_or(Value::String(text))
    }

    pub(super) async fn get(&self, path: &str) -> Value {
        self.answer(&format!("GET {path}"), "", 200).await
    }

    /// If the route runs a scenario, that must pass.
    pub(super) async fn post(&self, path: &str, body: impl ToString) -> Value {
        let answer = self.answer(&format!("POST {path}"), body, 200).await;
        assert_ne!(answer["passed"], false, "{path}: {}", answer.get("problems").unwrap_or(&answer));
        answer
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // Unlike `Child::kill`, this lets it stop its own servers. It fails only if it has already exited.
        let _ = Command::new("kill").arg(self.process.id().to_string()).status();
        let _ = self.process.wait();
    }
}
