use async_trait::async_trait;
use hydracache::prelude::*;
use sqlx::{Result, SqlitePool, query, query_scalar};

use crate::Tx;

const SPENT: &str = "SELECT COALESCE(SUM(cents), 0) FROM orders WHERE customer_id = ?1";
const INSERT: &str = "INSERT INTO orders (customer_id, cents) VALUES (?1, ?2)";

#[async_trait]
pub trait Orders: Send + Sync {
    async fn spent(&self, customer: i64) -> Result<i64>;
    /// The caller invalidates.
    async fn insert(&self, tx: &mut Tx<'_>, customer: i64, cents: i64) -> Result<()>;
}

#[derive(Clone, Debug)]
pub struct SqlOrders(pub SqlitePool);

#[cached_impl(receiver = skip)]
#[async_trait]
impl Orders for SqlOrders {
    #[cached(tags = ["orders_of:{customer}"])]
    async fn spent(&self, customer: i64) -> Result<i64> {
        query_scalar(SPENT).bind(customer).fetch_one(&self.0).await
    }

    async fn insert(&self, tx: &mut Tx<'_>, customer: i64, cents: i64) -> Result<()> {
        query(INSERT).bind(customer).bind(cents).execute(&mut **tx).await.map(drop)
    }
}
