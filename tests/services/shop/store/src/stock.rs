use hydracache::prelude::*;
use sqlx::{Result, SqliteConnection, SqlitePool, query, query_scalar};

use crate::Tx;

const UNITS: &str = "SELECT units FROM stock WHERE product_id = ?1";
const TAKE: &str = "UPDATE stock SET units = units - 1 WHERE product_id = ?1";
const ADD: &str = "
    INSERT INTO stock (product_id, units) VALUES (?1, ?2)
    ON CONFLICT (product_id) DO UPDATE SET units = units + excluded.units";

#[cached(skip(pool), tags = ["stock:{product}"])]
pub async fn units(pool: &SqlitePool, product: i64) -> Result<Option<i64>> {
    query_scalar(UNITS).bind(product).fetch_optional(pool).await
}

#[invalidates(tags = ["stock:{product}"], at = commit(tx))]
pub async fn take(tx: &mut Tx<'_>, product: i64) -> Result<()> {
    query(TAKE).bind(product).execute(&mut **tx).await.map(drop)
}

/// The caller invalidates.
pub async fn add(connection: &mut SqliteConnection, product: i64, count: i64) -> Result<()> {
    query(ADD).bind(product).bind(count).execute(connection).await.map(drop)
}
