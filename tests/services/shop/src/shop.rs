//! What the shop does, on top of the repositories.

use std::sync::Arc;

use hydracache::prelude::*;
use hydracache_db::DbCache;
use sqlx::{Result, SqlitePool, query};
use store::{Catalog, Orders, SqlCatalog, SqlOrders, stock};

#[derive(Clone)]
pub(crate) struct Shop {
    pub(crate) pool: SqlitePool,
    pub(crate) catalog: Arc<dyn Catalog>,
    pub(crate) orders: Arc<dyn Orders>,
    db: DbCache,
}

#[cached_impl(receiver = skip)]
impl Shop {
    pub(crate) fn new(pool: SqlitePool) -> Self {
        Self {
            catalog: Arc::new(SqlCatalog(pool.clone())),
            orders: Arc::new(SqlOrders(pool.clone())),
            db: DbCache::new(Runtime::current().default_cache().clone(), "shop"),
            pool,
        }
    }

    #[cached]
    pub(crate) async fn page(&self, product: i64) -> Result<String> {
        let label = self.catalog.label(product).await?;
        let price = self.catalog.price(product).await?;
        let units = stock::units(&self.pool, product).await?.unwrap_or(0);
        Ok(format!("{label}: {price} cents, {units} left"))
    }

    pub(crate) async fn buy(&self, customer: i64, product: i64) -> Result<()> {
        let cents = self.catalog.price(product).await?;
        let mut tx = self.db.begin(&self.pool).await?;
        stock::take(&mut tx, product).await?;
        self.orders.insert(&mut tx, customer, cents).await?;
        tx.invalidates_tag(Tag::entity("orders_of", customer));
        tx.commit().await?;
        Ok(())
    }

    #[invalidates(for product in products { tags = ["stock:{product}"] })]
    pub(crate) async fn receive(&self, products: &[i64]) -> Result<()> {
        let mut tx = self.pool.begin().await?;
        for product in products {
            stock::add(&mut tx, *product, 1).await?;
        }
        tx.commit().await
    }

    #[invalidates(tags = ["orders_of:{customer}"])]
    pub(crate) async fn close_account(&self, customer: i64) -> Result<()> {
        query("DELETE FROM customers WHERE id = ?1").bind(customer).execute(&self.pool).await.map(drop)
    }
}
