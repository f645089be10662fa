//! An entity whose name is unlike that of its table. Only the check sees Diesel.

use hydracache::{HydraCacheEntity, cached};

#[cfg(not(test))]
diesel::table! { kilns { id -> BigInt, heat -> BigInt } }

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "oven", collection = "ovens")]
#[cfg_attr(not(test), diesel(table_name = kilns))]
struct Oven {
    #[hydracache(id)]
    id: i64,
}

#[cached(tags = ["oven:*"])]
fn hot_ovens() -> i64 {
    super::query("select count(*) from kilns where heat > $1", 900)
}

fn stoke(id: i64) {
    super::query::<()>("update kilns set heat = 1000 where id = $1", id);
}
