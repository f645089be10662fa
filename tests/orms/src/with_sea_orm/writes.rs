//! Writes, including some whose table only the compiler knows.

use futures_util::future::try_join_all;
use garden::entities::prelude::*;
use garden::entities::{bed, label, plant};
use sea_orm::entity::prelude::*;
use sea_orm::sea_query::{OnConflict, Query};
use sea_orm::{
    DeleteResult, ExecResult, IntoActiveModel, Set, TransactionTrait as _, Unchanged, UpdateResult,
};

use super::Result;

#[derive(Debug, DeriveIntoActiveModel)]
#[sea_orm(active_model = "bed::ActiveModel")]
pub struct Form {
    pub id: i32,
    pub name: String,
}

impl Form {
    fn apply(self, bed: &mut bed::ActiveModel) {
        bed.name = Set(self.name);
    }
}

pub async fn edit(db: &DbConn, old: bed::Model, form: Form) -> Result<bed::Model> {
    let mut bed: bed::ActiveModel = old.into();
    bed.area = Set(0);
    form.apply(&mut bed);
    bed.update(db).await
}

pub async fn submit(db: &DbConn, form: Form) -> Result<bed::Model> {
    form.into_active_model().update(db).await
}

pub async fn rename(db: &DbConn, old: bed::Model, name: String) -> Result<bed::Model> {
    let mut bed = old.into_active_model();
    bed.area = Set(0);
    bed.name.set_if_not_equals(name);
    bed.update(db).await
}

pub async fn shrink(db: &DbConn, id: i32) -> Result<bed::Model> {
    Bed::update(bed::ActiveModel { id: Unchanged(id), area: Set(1), ..Default::default() }).exec(db).await
}

pub async fn drain(db: &DbConn, old: bed::Model) -> Result<bed::Model> {
    let mut bed = old.into_active_model();
    bed.set(bed::Column::Waterings, 0.into());
    bed.update(db).await
}

pub async fn overwrite(db: &DbConn, bed: bed::Model) -> Result<bed::Model> {
    bed.into_active_model().reset_all().update(db).await
}

pub async fn store(db: &DbConn, bed: bed::ActiveModel) -> Result<bed::ActiveModel> {
    bed.save(db).await
}

pub async fn duplicate(db: &DbConn, original: bed::Model) -> Result<bed::ActiveModel> {
    let mut bed = original.into_active_model();
    bed.id = sea_orm::NotSet;
    bed.save(db).await
}

pub async fn wipe_labels(db: &DbConn) -> Result<UpdateResult> {
    Label::update_many()
        .set(label::ActiveModel { text: Set(String::new()), ..Default::default() })
        .exec(db)
        .await
}

pub async fn restock(db: &DbConn, plants: Vec<plant::Model>) -> Result<u64> {
    let conflict = OnConflict::column(plant::Column::Id).update_column(plant::Column::Name).to_owned();
    let rows = plants.into_iter().map(plant::ActiveModel::from);
    Plant::insert_many(rows).on_conflict(conflict).exec_without_returning(db).await
}

pub async fn flood(db: &DbConn) -> Result<ExecResult> {
    db.execute(Query::update().table(Bed).value(bed::Column::Waterings, 100)).await
}

pub async fn pave(db: &DbConn) -> Result<()> {
    let tx = db.begin().await?;
    Bed::delete_many().exec(&tx).await?;
    tx.commit().await
}

pub async fn pull_nettles(db: &DbConn) -> Result<Vec<DeleteResult>> {
    let nettles = Plant::find().filter(plant::Column::Name.eq("nettle")).all(db).await?;
    try_join_all(nettles.into_iter().map(|one| one.delete(db))).await
}

pub async fn empty<E: EntityTrait>(db: &DbConn) -> Result<DeleteResult> {
    E::delete_many().exec(db).await
}

pub async fn empty_both<A: EntityTrait, B: EntityTrait>(db: &DbConn) -> Result<(DeleteResult, DeleteResult)> {
    tokio::try_join!(A::delete_many().exec(db), B::delete_many().exec(db))
}

pub async fn add_all<A>(db: &DbConn, all: Vec<A>) -> Result<usize>
where
    A: ActiveModelBehavior + Send,
    <A::Entity as EntityTrait>::Model: IntoActiveModel<A>,
{
    Ok(try_join_all(all.into_iter().map(|one| one.insert(db))).await?.len())
}
