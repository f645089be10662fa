//! Finds stored values, so that the cache can erase the invalidated ones.

use async_trait::async_trait;
use bytes::Bytes;
use hydracache_runtime::bus_support::StoredValues;
use hydracache_runtime::{CacheResult, Error};
use redis::{Pipeline, Value, cmd};

use super::RedisTier;
use crate::redis_server::accepted;

/// How many names the server looks at for one `SCAN`, which takes it about a millisecond.
const SCANNED_AT_ONCE: usize = 1_000;

#[async_trait]
impl StoredValues for RedisTier {
    async fn beginnings(&self, names: &[String], length: usize) -> CacheResult<Vec<Bytes>> {
        let session = self.session().await?;
        let mut pipeline = Pipeline::new();
        for name in names {
            pipeline.add_command(session.commands().read_start(name, length));
        }
        let answers = session.link.ask_each(&pipeline).await.map_err(Error::Backend)?;
        let beginning = |(answer, _)| match answer {
            Value::BulkString(bytes) => Bytes::from(bytes),
            // The key holds another type, and so belongs to another program.
            _ => Bytes::new(),
        };
        Ok(answers.into_iter().map(beginning).collect())
    }

    async fn scan(&self, prefix: &str, cursor: u64) -> CacheResult<(Vec<String>, u64)> {
        let session = self.session().await?;
        // twemproxy closes the connection after a command that it does not know.
        if !session.link.takes_info() {
            return Err(Error::Backend(
                "the server or its proxy lacks `INFO`, and so is not asked to `SCAN`",
            ));
        }
        let of_tier = &session.commands().prefix;
        let pattern = format!("{}{}*", as_pattern(of_tier), as_pattern(prefix));
        let scan =
            cmd("SCAN").arg(cursor).arg("MATCH").arg(pattern).arg("COUNT").arg(SCANNED_AT_ONCE).clone();
        let (answer, _) = session.link.ask(scan).await.map_err(Error::Backend)?;
        let (next, found): (u64, Vec<Vec<u8>>) =
            redis::from_redis_value(accepted(answer).map_err(Error::Backend)?)
                .map_err(|_| Error::Backend("Redis has answered something unexpected"))?;
        let own_name = |name: &Vec<u8>| Some(str::from_utf8(name).ok()?.strip_prefix(of_tier)?.to_owned());
        Ok((found.iter().filter_map(own_name).collect(), next))
    }
}

/// The pattern that matches only this text.
fn as_pattern(text: &str) -> String {
    let mut pattern = String::new();
    for letter in text.chars() {
        if matches!(letter, '*' | '?' | '[' | ']' | '\\') {
            pattern.push('\\');
        }
        pattern.push(letter);
    }
    pattern
}
