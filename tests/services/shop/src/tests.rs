//! The shop is correct, and the check agrees.

use std::fs;

use sqlx::AssertSqlSafe;
use sqlx::sqlite::SqlitePoolOptions;

use super::{Shop, execute};

const ROWS: &str = "
    INSERT INTO brands (id, name) VALUES (3, 'Hill');
    INSERT INTO products (id, brand_id, name, cents) VALUES (1, 3, 'Kettle', 900), (2, 3, 'Cup', 200);
    INSERT INTO stock (product_id, units) VALUES (1, 5);
    INSERT INTO customers (id, name) VALUES (7, 'Ada'), (8, 'Grace');
    INSERT INTO orders (id, customer_id, cents) VALUES (50, 7, 900);";

pub(crate) async fn open() -> Shop {
    let pool = SqlitePoolOptions::new().max_connections(1).connect("sqlite::memory:").await.unwrap();
    let files = fs::read_dir("store/migrations").unwrap().map(|entry| entry.unwrap().path());
    let mut files: Vec<_> = files.filter(|file| file.to_string_lossy().contains(".up.")).collect();
    files.sort();
    let schema: String = files.iter().map(|file| fs::read_to_string(file).unwrap()).collect();
    sqlx::raw_sql(AssertSqlSafe(schema + ROWS)).execute(&pool).await.unwrap();
    Shop::new(pool)
}

#[test]
fn no_write_forgets_the_cache() {
    hydracache_check::queries()
        .directory(env!("CARGO_MANIFEST_DIR"))
        .allow_column("products.views", "may be an hour old")
        .run();
}

#[hydracache::test(audit)]
async fn no_write_leaves_a_stale_value() {
    let shop = open().await;
    for write in ["price 1 800", "discount 1 50", "brand 3 Dale", "buy 7 1", "receive 1", "close 7"] {
        for line in ["page 1", "spent 7", write, "page 1", "spent 7"] {
            execute(&shop, line).await.unwrap();
        }
    }
}
