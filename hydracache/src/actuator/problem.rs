//! Errors as JSON objects, as in RFC 9457.

use std::fmt::Display;

use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Serialize;

/// An error response.
#[derive(Debug)]
pub(super) struct Problem {
    status: StatusCode,
    error: &'static str,
    detail: String,
}

#[derive(Serialize)]
struct Body<'a> {
    r#type: &'static str,
    title: &'a str,
    status: u16,
    /// A word for programs.
    error: &'a str,
    /// What is wrong and what to do.
    detail: &'a str,
}

impl Problem {
    fn new(status: StatusCode, error: &'static str, detail: impl Into<String>) -> Self {
        Self { status, error, detail: detail.into() }
    }

    pub(super) fn unknown_route(path: &str) -> Self {
        Self::new(
            StatusCode::NOT_FOUND,
            "unknown_route",
            format!("there is no route `{path}`; `/` lists the routes"),
        )
    }

    /// A name that nothing has. `list` is the route with the known ones.
    pub(super) fn unknown_name(what: &str, name: &str, list: &str) -> Self {
        Self::new(
            StatusCode::NOT_FOUND,
            "unknown_name",
            format!("there is no {what} named `{name}`; `{list}` lists them"),
        )
    }

    pub(super) fn memoized(name: &str) -> Self {
        let detail = format!(
            "`{name}` is memoized, and this route is for cached functions; `/functions` has its counters, and \
             `/memoized/{name}/clear` drops its entries"
        );
        Self::new(StatusCode::NOT_FOUND, "unknown_name", detail)
    }

    pub(super) fn absent(what: &str) -> Self {
        Self::new(StatusCode::NOT_FOUND, "absent", format!("this process has no {what}"))
    }

    pub(super) fn wrong_method() -> Self {
        let detail = "the route does not support this method; changes are made with POST, and only if the application allows them";
        Self::new(StatusCode::METHOD_NOT_ALLOWED, "wrong_method", detail)
    }

    pub(super) fn bad_request(detail: impl Display) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "bad_request", detail.to_string())
    }

    pub(super) fn too_long(most: usize) -> Self {
        Self::new(
            StatusCode::URI_TOO_LONG,
            "too_long",
            format!("path and query may have at most {most} bytes"),
        )
    }

    pub(super) fn unknown_caller() -> Self {
        let detail = "send a valid token in the header `Authorization: Bearer <token>`";
        Self::new(StatusCode::UNAUTHORIZED, "unknown_caller", detail)
    }

    pub(super) fn unknown_caller_of_page() -> Self {
        Self::new(StatusCode::FORBIDDEN, "unknown_caller", "send a valid token")
    }

    pub(super) fn forbidden(detail: &str) -> Self {
        Self::new(StatusCode::FORBIDDEN, "forbidden", detail)
    }

    pub(super) fn busy() -> Self {
        Self::new(
            StatusCode::SERVICE_UNAVAILABLE,
            "busy",
            "too many requests at a time; try again in a second",
        )
    }

    pub(super) fn failed(detail: impl Display) -> Self {
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, "failed", detail.to_string())
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let Self { status, error, detail } = &self;
        let title = status.canonical_reason().unwrap_or_default();
        let body = Body { r#type: "about:blank", title, status: status.as_u16(), error, detail };
        let body = serde_json::to_vec(&body).expect("the body contains only text and a number");
        let mut response = (self.status, body).into_response();
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        match self.status {
            StatusCode::UNAUTHORIZED => {
                headers.insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
            }
            StatusCode::SERVICE_UNAVAILABLE => {
                headers.insert(header::RETRY_AFTER, HeaderValue::from_static("1"));
            }
            _ => {}
        }
        response
    }
}
