//! A write that lacks its `#[invalidates]`, on purpose. The audit finds it in a test, and on the live page:
//!
//! ```sh
//! HYDRACACHE_AUDIT=10% cargo demo --traffic --forget
//! ```

use std::time::Duration;

use sqlx::SqlitePool;

use crate::repository::{Airports, RENAME};
use crate::traffic::each;

/// As [`Airports::rename`], but without an invalidation.
async fn rename(pool: &SqlitePool, icao: &str, name: &str) -> Result<(), sqlx::Error> {
    sqlx::query(RENAME).bind(icao).bind(name).bind(name.to_lowercase()).execute(pool).await.map(drop)
}

/// Reads an airport until the process exits, and renames it now and then.
pub(crate) async fn run(pool: SqlitePool) {
    let airports = Airports::new(pool.clone());
    each(Duration::from_millis(50), async |at| {
        airports.airport("EGLL").await?;
        if at % 400 == 0 {
            rename(&pool, "EGLL", &format!("Heathrow {at}")).await?;
        }
        Ok(())
    })
    .await;
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::loaded;

    /// Asserts nothing. Run it with `--nocapture` to read the message.
    #[hydracache::test(audit)]
    #[should_panic(expected = r#"value.name: cached "London Heathrow Airport", source "Heathrow""#)]
    async fn the_audit_finds_the_missing_attribute() {
        let (airports, database) = loaded().await;
        airports.airport("EGLL").await.unwrap();
        rename(&database.pool(), "EGLL", "Heathrow").await.unwrap();
        airports.airport("EGLL").await.unwrap();
    }
}
