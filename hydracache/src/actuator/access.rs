//! Who may change caches: [`WriteAccess`] and [`BearerToken`].

use std::fmt;

use axum::http::HeaderValue;
use axum::http::header::AUTHORIZATION;
use axum::http::request::Parts;
use subtle::ConstantTimeEq;

/// Has the token if a login in front of the application needs `Authorization` for itself.
const TOKEN_HEADER: &str = "x-hydracache-token";

/// Decides who may change caches through the actuator.
///
/// A token in the header `x-hydracache-token` arrives as `Authorization: Bearer <token>`. The page uses that
/// header behind a Basic login.
///
/// [`BearerToken`] is the simplest form. To use the accounts of your application, pass a closure that returns
/// the name of the caller:
///
/// ```
/// use axum::http::request::Parts;
/// use hydracache::actuator::{Denied, HydraCacheActuator};
///
/// #[derive(Clone)]
/// struct Account(String); // what a middleware of yours adds to each request
///
/// let actuator = HydraCacheActuator::discover().writes(|request: &Parts| match request.extensions.get::<Account>() {
///     Some(Account(name)) => Ok(name.clone()),
///     None => Err(Denied::Unknown),
/// });
/// # let _ = actuator;
/// ```
pub trait WriteAccess: Send + Sync + 'static {
    /// Returns the name of the caller, for the log and the page.
    ///
    /// # Errors
    ///
    /// [`Denied`], if the caller may not change anything.
    fn check(&self, request: &Parts) -> Result<String, Denied>;
}

/// Shows a token in [`TOKEN_HEADER`] as a bearer token, so that a [`WriteAccess`] looks in one place.
pub(super) fn present_token(request: &mut Parts) {
    let Some(token) = request.headers.get(TOKEN_HEADER) else { return };
    let mut bearer = HeaderValue::from_bytes(&[b"Bearer ", token.as_bytes()].concat())
        .expect("the token is the value of a header");
    bearer.set_sensitive(true);
    request.headers.insert(AUTHORIZATION, bearer);
}

/// Why a caller may not change anything.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Denied {
    /// Nobody knows who asks. The status is 401. The page gets 403, which keeps the login of a browser, and
    /// asks for a token.
    Unknown,
    /// The caller is known and not allowed to. The status is 403.
    Forbidden,
}

impl<F> WriteAccess for F
where
    F: Fn(&Parts) -> Result<String, Denied> + Send + Sync + 'static,
{
    fn check(&self, request: &Parts) -> Result<String, Denied> {
        self(request)
    }
}

/// Accepts everybody who knows a secret token: `Authorization: Bearer <token>`.
#[derive(Clone)]
pub struct BearerToken(String);

/// The length of the shortest token.
const SHORTEST: usize = 12;

impl BearerToken {
    /// A token. Read it from your configuration, and use a random text.
    ///
    /// # Panics
    ///
    /// If the token has fewer than 12 bytes, because it could be guessed. An empty variable would otherwise
    /// let everybody in.
    pub fn new(token: impl Into<String>) -> Self {
        let token = token.into();
        assert!(
            token.len() >= SHORTEST,
            "the token for the actuator has {} bytes and could be guessed; use a random one with at least {SHORTEST}",
            token.len()
        );
        Self(token)
    }
}

impl WriteAccess for BearerToken {
    fn check(&self, request: &Parts) -> Result<String, Denied> {
        let given =
            request.headers.get(AUTHORIZATION).and_then(|value| value.as_bytes().strip_prefix(b"Bearer "));
        // Takes the same time for every wrong token of this length.
        let is_right = given.is_some_and(|given| given.ct_eq(self.0.as_bytes()).into());
        if is_right { Ok("an operator".to_owned()) } else { Err(Denied::Unknown) }
    }
}

impl fmt::Debug for BearerToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("BearerToken(..)")
    }
}
