//! Times out calls that a server does not answer.

use std::fmt::Display;
use std::time::Duration;

/// The result of a call, with its error or its lateness as text.
pub(crate) async fn within<T, E: Display>(
    limit: Duration,
    call: impl Future<Output = Result<T, E>>,
) -> Result<T, String> {
    let late = |_| format!("the server did not answer within {limit:?}");
    tokio::time::timeout(limit, call).await.map_err(late)?.map_err(|error| error.to_string())
}
