use async_trait::async_trait;
use hydracache::prelude::*;
use sqlx::{Result, SqlitePool, query, query_scalar};

const PRICE: &str = "SELECT cents FROM products WHERE id = ?1";
const SET_PRICE: &str = "UPDATE products SET cents = ?2 WHERE id = ?1";
const SET_DISCOUNT: &str = "UPDATE products SET discount = ?2 WHERE id = ?1";
const COUNT_VIEW: &str = "UPDATE products SET views = views + 1 WHERE id = ?1";
const RENAME_BRAND: &str = "UPDATE brands SET name = ?2 WHERE id = ?1";

#[async_trait]
pub trait Catalog: Send + Sync {
    async fn label(&self, id: i64) -> Result<String>;
    async fn price(&self, id: i64) -> Result<i64>;
    async fn set_price(&self, id: i64, cents: i64) -> Result<()>;
    async fn set_discount(&self, id: i64, cents: i64) -> Result<()>;
    async fn count_view(&self, id: i64) -> Result<()>;
    async fn rename_brand(&self, id: i64, name: &str) -> Result<()>;
}

#[derive(Clone, Debug)]
pub struct SqlCatalog(pub SqlitePool);

#[cached_impl(receiver = skip, ttl = "1h")]
#[async_trait]
impl Catalog for SqlCatalog {
    #[cached(tags = ["product:{id}"])]
    async fn label(&self, id: i64) -> Result<String> {
        query_scalar(include_str!("../queries/label.sql")).bind(id).fetch_one(&self.0).await
    }

    #[cached(tags = ["product:{id}"])]
    async fn price(&self, id: i64) -> Result<i64> {
        query_scalar(PRICE).bind(id).fetch_one(&self.0).await
    }

    #[invalidates(Self::price(id))]
    async fn set_price(&self, id: i64, cents: i64) -> Result<()> {
        query(SET_PRICE).bind(id).bind(cents).execute(&self.0).await.map(drop)
    }

    async fn set_discount(&self, id: i64, cents: i64) -> Result<()> {
        query(SET_DISCOUNT).bind(id).bind(cents).execute(&self.0).await.map(drop)
    }

    async fn count_view(&self, id: i64) -> Result<()> {
        query(COUNT_VIEW).bind(id).execute(&self.0).await.map(drop)
    }

    async fn rename_brand(&self, id: i64, name: &str) -> Result<()> {
        query(RENAME_BRAND).bind(id).bind(name).execute(&self.0).await.map(drop)
    }
}
