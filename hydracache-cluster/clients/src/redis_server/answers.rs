//! Errors among the answers of a server.

use redis::Value;

/// Whether an answer is the error with this code.
pub(crate) fn is_refused(answer: &Value, code: &str) -> bool {
    matches!(answer, Value::ServerError(error) if error.code() == code)
}

/// Whether the server does not have a command, or does not allow it.
pub(crate) fn is_unsupported(answer: &Value) -> bool {
    is_refused(answer, "ERR") || is_refused(answer, "NOPERM")
}

/// Whether a write was refused for lack of room. Some hosts use the general code for that.
pub(crate) fn is_full(answer: &Value) -> bool {
    is_refused(answer, "OOM") || is_refused(answer, "ERR")
}

/// The answer, unless it is an error.
pub(crate) fn accepted(answer: Value) -> Result<Value, String> {
    match answer {
        Value::ServerError(error) => Err(format!("Redis has refused a command: {error}")),
        answer => Ok(answer),
    }
}
