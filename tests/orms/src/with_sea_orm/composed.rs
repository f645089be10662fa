//! Statements that are built in several steps or functions.

use garden::entities::prelude::*;
use garden::entities::{bed, plant};
use sea_orm::entity::prelude::*;
use sea_orm::{
    Condition, IntoActiveModel as _, Iterable as _, QuerySelect as _, QueryTrait as _, Set, TransactionError,
    TransactionTrait as _, UpdateResult,
};

use super::Result;

fn is_large() -> Condition {
    Condition::all().add(bed::Column::Area.gt(5))
}

fn planted(query: Select<Bed>) -> Select<Bed> {
    query.inner_join(Plant)
}

pub async fn large_names(db: &DbConn) -> Result<Vec<String>> {
    planted(Bed::find()).filter(is_large()).select_only().column(bed::Column::Name).into_tuple().all(db).await
}

pub async fn growing(db: &DbConn, plant: Option<&str>) -> Result<Vec<bed::Model>> {
    let query =
        Bed::find().apply_if(plant, |beds, name| beds.inner_join(Plant).filter(plant::Column::Name.eq(name)));
    query.all(db).await
}

pub async fn all_but_name(db: &DbConn) -> Result<Vec<(i32, i32, i32)>> {
    let columns = bed::Column::iter().filter(|column| !matches!(column, bed::Column::Name));
    Bed::find().select_only().columns(columns).into_tuple().all(db).await
}

pub async fn page(db: &DbConn) -> Result<(u64, Vec<bed::Model>)> {
    let pages = Bed::find().paginate(db, 10);
    Ok((pages.num_items().await?, pages.fetch_page(0).await?))
}

pub async fn zero(db: &DbConn, column: bed::Column) -> Result<UpdateResult> {
    Bed::update_many()
        .col_expr(bed::Column::Area, Expr::value(0))
        .col_expr(column, Expr::value(0))
        .exec(db)
        .await
}

pub async fn patch(db: &DbConn, name: Option<String>) -> Result<UpdateResult> {
    let mut update = Bed::update_many().col_expr(bed::Column::Area, Expr::value(0));
    if let Some(name) = name {
        update = update.col_expr(bed::Column::Name, Expr::value(name));
    }
    update.exec(db).await
}

pub async fn merge(db: &DbConn, draft: bed::ActiveModel) -> Result<bed::Model> {
    bed::ActiveModel { waterings: Set(0), ..draft }.update(db).await
}

/// The caller may have changed the row, but SeaORM sends only what is set or reset here.
pub async fn keep_name(db: &DbConn, changed: bed::Model) -> Result<bed::Model> {
    let mut bed = changed.into_active_model();
    bed.reset(bed::Column::Name);
    (bed.area, bed.waterings) = (Set(1), Set(0));
    bed.update(db).await
}

pub async fn rain(db: &DbConn) -> std::result::Result<(), TransactionError<DbErr>> {
    db.transaction(|tx| {
        Box::pin(async move {
            for old in Bed::find().all(tx).await? {
                bed::ActiveModel { waterings: Set(old.waterings + 1), ..old.into() }.update(tx).await?;
            }
            Ok(())
        })
    })
    .await
}
