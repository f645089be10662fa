//! Who may change caches and see their keys: [`WriteAccess`] and [`BearerToken`].

use std::convert::Infallible;
use std::fmt;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::HeaderValue;
use axum::http::header::AUTHORIZATION;
use axum::http::request::Parts;
use hydracache_runtime::insight::Audience;
use serde::Serialize;
use subtle::ConstantTimeEq;

use super::Shared;
use super::problem::Problem;

/// Other web sites cannot send this header, so the cookies of a visitor are not enough for a write.
pub(super) const HEADER: &str = "x-hydracache";

/// The value of that header in the requests of the page.
const FROM_PAGE: &str = "ui";

/// Has the token if a login in front of the application needs `Authorization` for itself.
const TOKEN_HEADER: &str = "x-hydracache-token";

/// Decides who may change caches through the actuator, and who sees keys, tags and the texts of errors.
///
/// It is asked for most reads too, including those without any credentials. So it must be quick, and must not
/// expect a header.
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
    /// [`Denied`], if the caller may neither change anything nor see keys.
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

/// The refusal for a caller whom the [`WriteAccess`] does not know.
pub(super) fn unknown_caller(request: &Parts) -> Problem {
    // After a 401, a browser forgets the Basic login that it has sent, and asks for it again.
    let is_page = request.headers.get(HEADER).is_some_and(|value| value == FROM_PAGE);
    if is_page { Problem::unknown_caller_of_page() } else { Problem::unknown_caller() }
}

/// Why a request sees no keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Hidden {
    /// The actuator has no [`WriteAccess`].
    FromAll,
    NeedsToken,
    Forbidden,
}

/// The sender of a read.
#[derive(Debug, Clone, Copy)]
pub(super) struct Viewer {
    pub(super) hidden: Option<Hidden>,
}

impl Viewer {
    pub(super) fn audience(self) -> Audience {
        if self.hidden.is_some() { Audience::Stranger } else { Audience::Operator }
    }

    fn of(request: &mut Parts, shared: &Shared) -> Self {
        if shared.shows_keys {
            return Self { hidden: None };
        }
        present_token(request);
        let hidden = match shared.access.as_ref().map(|access| access.check(request)) {
            Some(Ok(_)) => None,
            Some(Err(Denied::Unknown)) => Some(Hidden::NeedsToken),
            Some(Err(Denied::Forbidden)) => Some(Hidden::Forbidden),
            None => Some(Hidden::FromAll),
        };
        Self { hidden }
    }
}

impl FromRequestParts<Arc<Shared>> for Viewer {
    type Rejection = Infallible;

    async fn from_request_parts(request: &mut Parts, shared: &Arc<Shared>) -> Result<Self, Infallible> {
        Ok(Self::of(request, shared))
    }
}

/// The sender of a read that makes no sense without keys. Anybody else is refused.
#[derive(Debug)]
pub(super) struct SeesKeys;

impl FromRequestParts<Arc<Shared>> for SeesKeys {
    type Rejection = Problem;

    async fn from_request_parts(request: &mut Parts, shared: &Arc<Shared>) -> Result<Self, Problem> {
        match Viewer::of(request, shared).hidden {
            None => Ok(Self),
            Some(Hidden::NeedsToken) => Err(unknown_caller(request)),
            Some(Hidden::Forbidden) => Err(Problem::forbidden("you may not see keys")),
            Some(Hidden::FromAll) => Err(Problem::forbidden(
                "keys are hidden; give the actuator a token with `writes`, or call its `show_keys` on a private \
                 port or behind your own login",
            )),
        }
    }
}

/// Why a caller may not change anything, and sees no keys.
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
