//! Replaces values: in one step with a script, or in two on a server without scripts.
//!
//! Two steps never make an old value valid, because that depends on its markers. They can only lose a load
//! lock or a value.

use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use hydracache_runtime::Marker;
use redis::Value;

use super::limitations::{NO_SCRIPTS, NO_WRITES};
use super::session::Session;
use crate::redis_server::{accepted, is_full, is_unsupported};

/// A value and its time to live. `None` removes it.
type New = Option<(Bytes, Duration)>;

impl Session {
    /// Finds out whether the server runs scripts and accepts writes.
    pub(super) async fn try_a_write(&self) -> Result<bool, String> {
        let name = format!("trial:{:032x}", u128::from_le_bytes(*Marker::random().as_bytes()));
        self.replace(&name, &[], Some((Bytes::from_static(b"x"), Duration::from_millis(1)))).await
    }

    pub(super) async fn replace(&self, name: &str, expected: &[u8], new: New) -> Result<bool, String> {
        let lacked_scripts = self.lacks_scripts.load(Ordering::Relaxed);
        if !lacked_scripts {
            let (answer, _) = self.link.ask(self.commands().replace(name, expected, new.clone())).await?;
            if !is_unsupported(&answer) {
                return self.outcome(answer, new.is_some());
            }
        }
        let stores = new.is_some();
        let replaced = self.outcome(self.replace_in_two_steps(name, expected, new).await?, stores)?;
        // A full server may refuse scripts in the same words.
        if replaced && stores && !lacked_scripts && self.refuses_any_script().await? {
            self.lacks_scripts.store(true, Ordering::Relaxed);
            self.limitations.set(NO_SCRIPTS, true);
        }
        Ok(replaced)
    }

    async fn refuses_any_script(&self) -> Result<bool, String> {
        Ok(is_unsupported(&self.link.ask(self.commands().replace("probe", &[], None)).await?.0))
    }

    /// Returns the answer to the last command.
    async fn replace_in_two_steps(&self, name: &str, expected: &[u8], new: New) -> Result<Value, String> {
        if !expected.is_empty() {
            let (present, _) = self.link.ask(self.commands().read_start(name, expected.len())).await?;
            if !matches!(&present, Value::BulkString(start) if start == expected) {
                return Ok(Value::Nil);
            }
        }
        let command = match new {
            Some((value, ttl)) => self.commands().set_value(name, &value, ttl, !expected.is_empty()),
            None if expected.is_empty() => {
                let (present, _) = self.link.ask(self.commands().read_start(name, 1)).await?;
                return Ok(Value::Int((present == Value::BulkString(Vec::new())).into()));
            }
            None => self.commands().on("DEL", name),
        };
        Ok(self.link.ask(command).await?.0)
    }

    fn outcome(&self, answer: Value, stores: bool) -> Result<bool, String> {
        let is_replaced = matches!(answer, Value::Int(1) | Value::Okay);
        if stores && (is_replaced || is_full(&answer)) {
            self.limitations.set(NO_WRITES, !is_replaced);
        }
        accepted(answer).map(|_| is_replaced)
    }
}
