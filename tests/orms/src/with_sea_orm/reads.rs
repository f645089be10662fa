//! Reads whose tables or columns are declared somewhere else.

use std::collections::BTreeSet;

use garden::entities::prelude::*;
use garden::entities::{bed, label, plant, sowing};
use sea_orm::entity::prelude::*;
use sea_orm::sea_query::Query;
use sea_orm::{DbBackend, JoinType, QueryOrder as _, QuerySelect as _, Statement};

use super::Result;

#[derive(Debug)]
pub struct BedsOfPlant;

impl Linked for BedsOfPlant {
    type FromEntity = Plant;
    type ToEntity = Bed;

    fn link(&self) -> Vec<RelationDef> {
        vec![sowing::Relation::Plant.def().rev(), sowing::Relation::Bed.def()]
    }
}

#[derive(Debug, DerivePartialModel)]
#[sea_orm(entity = "Bed")]
pub struct Plot {
    #[sea_orm(from_col = "area")]
    pub size: i32,
    #[sea_orm(nested)]
    pub crop: Option<plant::Model>,
}

pub async fn areas(db: &DbConn, plant: i32) -> Result<Vec<i32>> {
    let sown = Bed::find().join(JoinType::InnerJoin, bed::Relation::Sowing.def());
    let query = sown.filter(sowing::Column::PlantId.eq(plant)).select_only().column(bed::Column::Area);
    query.into_tuple().all(db).await
}

pub async fn plants_in(db: &DbConn, bed: &bed::Model) -> Result<Vec<plant::Model>> {
    bed.find_related(Plant).all(db).await
}

pub async fn labels(db: &DbConn) -> Result<Vec<(label::Model, Option<plant::Model>)>> {
    label::Entity::find().find_also_related(Plant).all(db).await
}

pub async fn layout(db: &DbConn) -> Result<Vec<(bed::Model, Vec<plant::Model>)>> {
    Bed::find().find_with_related(Plant).all(db).await
}

pub async fn beds_of(db: &DbConn, plant: &plant::Model) -> Result<Vec<bed::Model>> {
    plant.find_linked(BedsOfPlant).all(db).await
}

pub async fn crops(db: &DbConn, beds: &[bed::Model]) -> Result<Vec<Vec<plant::Model>>> {
    beds.load_many(Plant, db).await
}

pub async fn plots(db: &DbConn) -> Result<Vec<Plot>> {
    Bed::find().left_join(Plant).order_by_asc(bed::Column::Name).into_partial_model().all(db).await
}

pub async fn unsown(db: &DbConn) -> Result<Vec<plant::Model>> {
    let sown = Query::select().column(sowing::Column::PlantId).from(Sowing).to_owned();
    Plant::find().filter(plant::Column::Id.not_in_subquery(sown)).paginate(db, 10).fetch_page(0).await
}

pub async fn dry(db: &DbConn) -> Result<Vec<i32>> {
    let query = Bed::find().filter(Expr::cust("beds.waterings = 0"));
    query.select_only().column(bed::Column::Area).into_tuple().all(db).await
}

pub async fn labelled(db: &DbConn) -> Result<Vec<plant::Model>> {
    let sql = "select plants.id, plants.name from plants join labels on labels.plant_id = plants.id";
    Plant::find().from_raw_sql(Statement::from_string(DbBackend::Sqlite, sql)).all(db).await
}

/// Uses a model and the name of one of its methods, but has no query.
pub fn no_query(seen: &mut BTreeSet<i32>, queue: &mut Vec<bed::Model>, bed: bed::Model) {
    if seen.insert(bed.id) {
        queue.insert(0, bed);
    }
}
