//! What both sides check before anything else: the token and the version of the wire format.

use std::fmt;

use axum::http::{HeaderMap, HeaderName, StatusCode};

use crate::transport::http::{Refusal, check_token};

/// The version of the wire format. It changes when a request or an answer does.
const VERSION: &str = "1";

const VERSION_HEADER: HeaderName = HeaderName::from_static("x-hydracache-wire");

/// The secret that both sides know. The default has none.
#[derive(Clone, Default)]
pub struct HttpTransportAuth(Option<(HeaderName, String)>);

impl HttpTransportAuth {
    /// A token in the header `authorization`, as `Bearer <token>`.
    ///
    /// Everybody who reads the connection can use it, so use it in networks that nobody else can read.
    pub fn bearer(token: impl fmt::Display) -> Self {
        Self::header(axum::http::header::AUTHORIZATION, format!("Bearer {token}"))
    }

    /// A secret in a header of your own, for example one that a proxy checks.
    pub fn header(name: HeaderName, value: impl Into<String>) -> Self {
        Self(Some((name, value.into())))
    }
}

impl fmt::Debug for HttpTransportAuth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HttpTransportAuth").field("has_secret", &self.0.is_some()).finish()
    }
}

/// Which versions of the wire format a side accepts. The default also accepts requests that do not name
/// theirs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct HttpWireCompatibility {
    is_strict: bool,
}

impl HttpWireCompatibility {
    /// Accepts only the version of this release. The other side must name it.
    pub fn strict_current() -> Self {
        Self { is_strict: true }
    }

    fn admits(self, headers: &HeaderMap) -> bool {
        headers.get(VERSION_HEADER).map_or(!self.is_strict, |given| given == VERSION)
    }
}

/// The settings of one side.
#[derive(Debug, Clone, Default)]
pub(super) struct Access {
    pub(super) auth: HttpTransportAuth,
    pub(super) wire: HttpWireCompatibility,
}

impl Access {
    /// The headers of a request.
    pub(super) fn headers(&self) -> Result<HeaderMap, String> {
        let mut headers = HeaderMap::new();
        headers.insert(VERSION_HEADER, VERSION.parse().expect("it is a number"));
        if let Some((name, secret)) = &self.auth.0 {
            let invalid = |_| "the token for the other member contains characters that HTTP does not allow";
            headers.insert(name, secret.parse().map_err(invalid)?);
        }
        Ok(headers)
    }

    /// Refuses strangers and other versions.
    pub(super) fn check(&self, headers: &HeaderMap) -> Result<(), Refusal> {
        if let Some((name, secret)) = &self.auth.0 {
            check_token(headers.get(name), secret.as_bytes())?;
        }
        if !self.wire.admits(headers) {
            let reason = format!("this member speaks version {VERSION}; update both sides to one release");
            return Err((StatusCode::UPGRADE_REQUIRED, reason));
        }
        Ok(())
    }
}
