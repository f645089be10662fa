//! Requests to other nodes.

use std::fmt;
use std::net::SocketAddr;
use std::time::Duration;

use axum::http::header::{AUTHORIZATION, CONNECTION};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use bytes::Bytes;
use http_body_util::Full;
use hyper_rustls::{FixedServerNameResolver, HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use xxhash_rust::xxh3::xxh3_64;

use super::tls::Configs;
use crate::transport::http::post;

/// The path for messages of the protocol. Each path contains the version of the wire format.
pub(super) const MESSAGES: &str = "/hydracache/v1/messages";
/// The path for discovery.
pub(super) const GOSSIP: &str = "/hydracache/v1/gossip";
/// The path for calls of annotated functions.
pub(super) const LOAD: &str = "/hydracache/v1/load";

/// The name of the cluster, so that nodes of different clusters notice a wrong address.
pub(super) const CLUSTER: HeaderName = HeaderName::from_static("x-hydracache-cluster");

/// The node that a request is meant for, because its address may have passed to another one. A call of a seed
/// has none, and an address counts as a seed for a minute longer. So this does not keep out a node of another
/// environment at such an address, nor one with the same id, as in a StatefulSet.
pub(super) const RECIPIENT: HeaderName = HeaderName::from_static("x-hydracache-recipient");

/// The value of [`RECIPIENT`]. It is a hash, because a node id may contain what a header may not.
pub(super) fn recipient(node_id: &str) -> HeaderValue {
    xxh3_64(node_id.as_bytes()).into()
}

/// How long a connection may take to open.
const CONNECT: Duration = Duration::from_secs(1);

/// Unused connections that are kept to each node. They occupy places of its server.
const IDLE: usize = 32;

/// What every request tells about its sender.
#[derive(Clone)]
pub(super) struct Identity {
    pub(super) cluster: HeaderValue,
    /// `Bearer` and the token.
    pub(super) authorization: Option<HeaderValue>,
}

impl fmt::Debug for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Identity").field("cluster", &self.cluster).finish_non_exhaustive()
    }
}

/// Why a request has no answer.
#[derive(Debug)]
pub(super) enum Failure {
    /// The node cannot be reached, or has not answered in time.
    Unreachable(String),
    /// The node has refused the request.
    Refused(StatusCode, String),
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unreachable(reason) => f.write_str(reason),
            Self::Refused(status, reason) => write!(f, "{status}: {reason}"),
        }
    }
}

/// Who answers at an address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Knocked {
    /// A node of this cluster.
    Node,
    /// A node with another token.
    TokenRefused,
    /// Nobody, or something else than a node of this cluster.
    NoNode,
}

/// A client that keeps connections open. Clones share them.
#[derive(Debug, Clone)]
pub(super) struct HttpClient {
    connections: Connections,
    identity: Identity,
}

#[derive(Debug, Clone)]
enum Connections {
    Plain(Client<HttpConnector, Full<Bytes>>),
    Encrypted(Client<HttpsConnector<HttpConnector>, Full<Bytes>>),
}

impl HttpClient {
    pub(super) fn new(identity: Identity, tls: Option<&Configs>) -> Self {
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        connector.set_connect_timeout(Some(CONNECT));
        // It also gets URLs with `https`.
        connector.enforce_http(false);
        let mut client = Client::builder(TokioExecutor::new());
        client.pool_max_idle_per_host(IDLE);
        let connections = match tls {
            None => Connections::Plain(client.build(connector)),
            Some(tls) => Connections::Encrypted(
                client.build(
                    HttpsConnectorBuilder::new()
                        .with_tls_config(tls.client.clone())
                        .https_only()
                        .with_server_name_resolver(FixedServerNameResolver::new(tls.name.clone()))
                        .enable_http1()
                        .wrap_connector(connector),
                ),
            ),
        };
        Self { connections, identity }
    }

    /// Sends a request and returns the body of its answer. With a `node_id`, any other node refuses it.
    pub(super) async fn post(
        &self,
        to: SocketAddr,
        node_id: Option<&str>,
        path: &str,
        body: Bytes,
        limit: Duration,
    ) -> Result<Bytes, Failure> {
        let headers = node_id.iter().map(|node_id| (RECIPIENT, recipient(node_id))).collect();
        self.send(to, path, headers, body, limit).await
    }

    /// Finds out who answers at an address. Closes the connection, so that the next request to a service may
    /// reach another node.
    pub(super) async fn knock(&self, to: SocketAddr) -> Knocked {
        let headers = HeaderMap::from_iter([(CONNECTION, HeaderValue::from_static("close"))]);
        match self.send(to, GOSSIP, headers, Bytes::new(), 2 * CONNECT).await {
            // Each release refuses an empty body like this, after it has checked the token and the name of
            // the cluster.
            Err(Failure::Refused(StatusCode::BAD_REQUEST, _)) => Knocked::Node,
            Err(Failure::Refused(StatusCode::UNAUTHORIZED, _)) => Knocked::TokenRefused,
            _ => Knocked::NoNode,
        }
    }

    async fn send(
        &self,
        to: SocketAddr,
        path: &str,
        mut headers: HeaderMap,
        body: Bytes,
        limit: Duration,
    ) -> Result<Bytes, Failure> {
        let url = |scheme| format!("{scheme}://{to}{path}").parse().expect("an address and a path are a URL");
        headers.insert(CLUSTER, self.identity.cluster.clone());
        if let Some(authorization) = &self.identity.authorization {
            headers.insert(AUTHORIZATION, authorization.clone());
        }
        let answer = match &self.connections {
            Connections::Plain(client) => post(client, url("http"), headers, body, limit).await,
            Connections::Encrypted(client) => post(client, url("https"), headers, body, limit).await,
        };
        match answer {
            Ok((status, body)) if status.is_success() => Ok(body),
            Ok((status, body)) => Err(Failure::Refused(status, String::from_utf8_lossy(&body).into_owned())),
            Err(problem) => Err(Failure::Unreachable(format!("{to} {problem}"))),
        }
    }
}
