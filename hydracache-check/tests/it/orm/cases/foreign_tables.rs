//! Both ORMs, with tables that are not in the source. Nothing compiles this file.

use diesel::prelude::*;
use generated::{Invoice, orders};
use sea_orm::EntityTrait;

// => ?write
fn cancel(c: &mut Db) -> QueryResult<usize> { diesel::delete(orders::table).execute(c) }

// => ?read
fn open_orders(c: &mut Db) -> QueryResult<Orders> { orders::table.load(c) }

// => ?write
async fn void(db: &Db) -> Result<DeleteResult> { Invoice::delete_many().exec(db).await }

// => ?read
async fn invoices(db: &Db) -> Result<Invoices> { Invoice::find().all(db).await }
