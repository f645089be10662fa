//! Who may use the routes.

use std::net::IpAddr;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::http::header::{AUTHORIZATION, HOST, ORIGIN, WWW_AUTHENTICATE};
use axum::http::uri::Authority;
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use subtle::ConstantTimeEq as _;

use super::{App, refusal};

/// Static files. A browser needs them before it can ask for the token.
const OPEN: [&str; 4] = ["/demo/ui", "/actuator/hydracache/ui", "/swagger-ui", "/openapi.json"];

pub(super) async fn guard(State(app): State<Arc<App>>, request: Request, next: Next) -> Response {
    match objection(&app, &request) {
        Some(response) => response,
        None => next.run(request).await,
    }
}

fn objection(app: &App, request: &Request) -> Option<Response> {
    let header = |name| request.headers().get(name).and_then(|value| value.to_str().ok());
    let (path, host) = (request.uri().path(), header(HOST).unwrap_or_default());
    if path == "/" || OPEN.iter().any(|open| path.starts_with(open)) {
        return None;
    }
    if let Some(token) = &app.settings.token {
        let given = header(AUTHORIZATION).and_then(|value| value.strip_prefix("Bearer ")).unwrap_or_default();
        let refused = refusal(StatusCode::UNAUTHORIZED, "send the header `Authorization: Bearer <token>`");
        let is_wrong = bool::from(given.as_bytes().ct_ne(token.as_bytes()));
        return is_wrong.then(|| ([(WWW_AUTHENTICATE, "Bearer")], refused).into_response());
    }
    // Any web site can make a browser send requests to loopback, also under a host name of its own.
    let is_foreign = header(ORIGIN).is_some_and(|origin| origin.split("://").nth(1) != Some(host))
        || (app.settings.bind.ip().is_loopback() && !is_loopback(host));
    let cure = "requests from other sites or by other host names need a sandbox with --token";
    is_foreign.then(|| refusal(StatusCode::FORBIDDEN, cure))
}

fn is_loopback(host: &str) -> bool {
    host.parse::<Authority>().is_ok_and(|authority| {
        let name = authority.host().trim_matches(['[', ']']);
        name == "localhost" || name.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
    })
}
