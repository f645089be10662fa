//! Beds, and what grows in them. No cached query counts the waterings.

use hydracache::{cached, invalidates};
use sea_orm::entity::prelude::*;
use sea_orm::{DeleteResult, IntoActiveModel as _, QuerySelect as _, Set};

use crate::entities::prelude::*;
use crate::entities::{bed, sowing};

pub async fn one_bed(db: &DbConn, id: i32) -> Result<bed::Model, DbErr> {
    Bed::find_by_id(id).one(db).await?.ok_or_else(|| DbErr::RecordNotFound(format!("bed {id}")))
}

#[cached(skip(db), tags = ["bed:{id}"])]
pub async fn sign(db: &DbConn, id: i32) -> Result<Option<(String, i32)>, DbErr> {
    let query = Bed::find_by_id(id).select_only().column(bed::Column::Name).column(bed::Column::Area);
    query.into_tuple().one(db).await
}

#[cached(skip(db), tags = ["sowings_of:{bed}"])]
pub async fn sown(db: &DbConn, bed: i32) -> Result<Vec<i32>, DbErr> {
    let sowings = Sowing::find().filter(sowing::Column::BedId.eq(bed)).all(db).await?;
    Ok(sowings.iter().map(|sowing| sowing.plant_id).collect())
}

#[invalidates(tags = ["bed:{id}"])]
pub async fn resize(db: &DbConn, id: i32, area: i32) -> Result<bed::ActiveModel, DbErr> {
    let mut bed = one_bed(db, id).await?.into_active_model();
    bed.area = Set(area);
    bed.save(db).await
}

pub async fn water(db: &DbConn, id: i32) -> Result<bed::Model, DbErr> {
    let old = one_bed(db, id).await?;
    let waterings = old.waterings + 1;
    let mut bed: bed::ActiveModel = old.into();
    bed.waterings = Set(waterings);
    bed.update(db).await
}

#[invalidates(tags = ["sowings_of:{bed}"])]
pub async fn sow(db: &DbConn, bed: i32, plant: i32) -> Result<u64, DbErr> {
    insert_sowing(db, bed, plant).await
}

async fn insert_sowing(db: &impl ConnectionTrait, bed: i32, plant: i32) -> Result<u64, DbErr> {
    let sowing = sowing::ActiveModel { bed_id: Set(bed), plant_id: Set(plant) };
    Sowing::insert(sowing).exec_without_returning(db).await
}

#[invalidates(tags = ["bed:{id}", "sowings_of:{id}"])]
pub async fn plough(db: &DbConn, id: i32) -> Result<DeleteResult, DbErr> {
    Bed::delete_by_id(id).exec(db).await
}
