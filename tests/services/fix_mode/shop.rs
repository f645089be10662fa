//! The requests of the shop. It counts no views, because the shop allows them to be stale.

use sqlx::AssertSqlSafe;
use sqlx::sqlite::SqlitePoolOptions;

use super::workload::migrations_with_rows;
use crate::shop::Shop;

pub const READS: &[&str] = &["page", "price", "spent"];

/// Each write with its weight.
pub const WRITES: &[(&str, usize)] = &[
    ("buy", 30),
    ("receive", 10),
    ("set_price", 10),
    ("set_discount", 5),
    ("rename_brand", 2),
    ("close_account", 1),
];

pub const UNCACHED_WRITES: &[&str] = &["set_discount", "rename_brand"];

const ROWS: &str = "
    insert into brands select n, 'Brand ' || n from numbers;
    insert into products (id, brand_id, name, cents) select n, next, 'Product ' || n, 100 * n from numbers;
    insert into stock select n, 100 from numbers where n > 1;
    insert into customers select n, 'Customer ' || n from numbers;
    insert into orders select n, next, 100 from numbers;";

pub struct Service(Shop);

impl Service {
    pub async fn connect(file: &str) -> Self {
        let options = SqlitePoolOptions::new().max_connections(1);
        Self(Shop::new(options.connect(&format!("sqlite:{file}?mode=rwc")).await.unwrap()))
    }

    pub async fn create(&self, numbers: &str) {
        let tables = migrations_with_rows("store/migrations", ROWS);
        sqlx::raw_sql(AssertSqlSafe([numbers, &tables].concat())).execute(&self.0.pool).await.unwrap();
    }

    pub async fn call_before_commit(&self, hook: impl Fn() + Send + 'static) {
        let mut connection = self.0.pool.acquire().await.unwrap();
        connection.lock_handle().await.unwrap().set_commit_hook(move || {
            hook();
            true
        });
    }

    pub async fn read(&self, read: &str, id: i64) -> String {
        let shop = &self.0;
        match read {
            "page" => format!("{:?}", shop.page(id).await),
            "price" => format!("{:?}", shop.catalog.price(id).await),
            "spent" => format!("{:?}", shop.orders.spent(id).await),
            _ => unreachable!(),
        }
    }

    /// A write may fail, as when its parent is missing.
    pub async fn write(&self, write: &str, [id, other]: [i64; 2], step: i32) {
        let shop = &self.0;
        match write {
            "buy" => drop(shop.buy(id, other).await),
            "receive" => drop(shop.receive(&[id, other]).await),
            "set_price" => drop(shop.catalog.set_price(id, step.into()).await),
            "set_discount" => drop(shop.catalog.set_discount(id, step.into()).await),
            "rename_brand" => drop(shop.catalog.rename_brand(id, &format!("Text {step}")).await),
            "close_account" => drop(shop.close_account(id).await),
            _ => unreachable!(),
        }
    }
}
