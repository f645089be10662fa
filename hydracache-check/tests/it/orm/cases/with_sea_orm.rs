//! SeaORM's queries. The check reads this file, but nothing compiles it.

mod bed {
    #[derive(DeriveEntityModel)]
    #[sea_orm(table_name = "beds")]
    pub struct Model { #[sea_orm(primary_key)] pub id: i32, pub name: String, #[sea_orm(column_name = "m2")] pub area: i32 }

    #[derive(DeriveRelation)]
    pub enum Relation { #[sea_orm(has_many = "super::sowing::Entity")] Sowing }

    impl Related<super::plant::Entity> for Entity {
        fn to() -> RelationDef { super::sowing::Relation::Plant.def() }
        fn via() -> Option<RelationDef> { Some(super::sowing::Relation::Bed.def().rev()) }
    }
}
mod sowing {
    #[derive(DeriveEntityModel)]
    #[sea_orm(table_name = "sowings")]
    pub struct Model { #[sea_orm(primary_key)] pub bed_id: i32, #[sea_orm(primary_key)] pub plant_id: i32 }

    #[derive(DeriveRelation)]
    pub enum Relation {
        #[sea_orm(belongs_to = "super::bed::Entity", from = "Column::BedId", to = "super::bed::Column::Id", on_delete = "Cascade")]
        Bed,
        #[sea_orm(belongs_to = "super::plant::Entity", from = "Column::PlantId", to = "super::plant::Column::Id")]
        Plant,
    }

    pub struct BedsOfPlant;
    impl Linked for BedsOfPlant {
        fn link(&self) -> Vec<RelationDef> { vec![Relation::Plant.def().rev(), Relation::Bed.def()] }
    }
}
mod plant {
    #[sea_orm::model]
    #[derive(DeriveEntityModel)]
    #[sea_orm(table_name = "plants")]
    pub struct Model {
        #[sea_orm(primary_key)] pub id: i32,
        #[sea_orm(unique)] pub name: String,
        #[sea_orm(has_many, via = "sowing")] pub beds: HasMany<super::bed::Entity>,
    }
}
mod label {
    #[derive(DeriveEntityModel)]
    #[sea_orm(table_name = "labels")]
    pub struct Model { #[sea_orm(primary_key)] pub id: i32, pub plant_id: Option<i32> }

    impl Related<super::plant::Entity> for Entity {
        fn to() -> RelationDef { Relation::Plant.def() }
    }

    pub enum Relation { Plant }
    impl RelationTrait for Relation {
        fn def(&self) -> RelationDef {
            match self {
                Self::Plant => Entity::belongs_to(super::plant::Entity)
                    .from(Column::PlantId).to(super::plant::Column::Id).on_delete(ForeignKeyAction::SetNull).into(),
            }
        }
    }
}
mod prelude {
    pub use super::{bed::Entity as Bed, plant::Entity as Plant};
}
use prelude::*;

// => R:beds
async fn one_bed(db: &Db, id: i32) -> Result<bed::Model> { Bed::find_by_id(id).one(db).await?.ok_or(Missing) }

// => R:beds(id,m2) R:sowings(bed_id,plant_id)
async fn areas(db: &Db, plant: i32) -> Result<Vec<i32>> {
    let sown = Bed::find().join(JoinType::InnerJoin, bed::Relation::Sowing.def());
    sown.filter(sowing::Column::PlantId.eq(plant)).select_only().column(bed::Column::Area).into_tuple().all(db).await
}

// => R:beds(id) R:plants R:sowings(bed_id,plant_id)
async fn plants_in(db: &Db, bed: &bed::Model) -> Result<Vec<plant::Model>> { bed.find_related(Plant).all(db).await }

// => R:labels R:plants
async fn labels(db: &Db) -> Result<Pairs> { label::Entity::find().find_also_related(Plant).all(db).await }

// => R:beds R:plants(id) R:sowings(bed_id,plant_id)
async fn beds_of(db: &Db, plant: &plant::Model) -> Result<Beds> { plant.find_linked(sowing::BedsOfPlant).all(db).await }

// => R:beds R:plants R:sowings
async fn plan(db: &Db) -> Result<Vec<plant::ModelEx>> { Plant::load().with(Bed).all(db).await }

// => I:plants
async fn buy(db: &Db, name: String) -> Result<plant::Model> {
    plant::ActiveModel { name: Set(name), ..Default::default() }.insert(db).await
}

// => U:beds(m2)
async fn resize(db: &Db, id: i32, area: i32) -> Result<bed::ActiveModel> {
    let mut bed = one_bed(db, id).await?.into_active_model();
    bed.area = Set(area);
    bed.save(db).await
}

// => U:beds
async fn edit(db: &Db, old: bed::Model, form: Form) -> Result<bed::Model> {
    let mut bed: bed::ActiveModel = old.into();
    bed.area = Set(0);
    form.apply(&mut bed);
    bed.update(db).await
}

// => U:beds(m2,name)
async fn rename(db: &Db, old: bed::Model, name: String) -> Result<bed::Model> {
    let mut bed = old.into_active_model();
    bed.area = Set(0);
    bed.name.set_if_not_equals(name);
    bed.update(db).await
}

// => I:beds U:beds
async fn store(db: &Db, bed: bed::ActiveModel) -> Result<bed::ActiveModel> { bed.save(db).await }

// => U:plants(name)
async fn forget_names(db: &Db) -> Result<UpdateResult> {
    Plant::update_many().col_expr(plant::COLUMN.name, Expr::value("")).exec(db).await
}

// => D:beds D:sowings
async fn plough(db: &Db) -> Result<DeleteResult> { Bed::delete_many().exec(db).await }

// => D:plants R:plants U:labels(plant_id)
async fn weed(db: &Db) -> Result<Vec<DeleteResult>> {
    try_join_all(Plant::find().all(db).await?.into_iter().map(|one| one.delete(db))).await
}

// => ?write
async fn empty<E: EntityTrait>(db: &Db) -> Result<DeleteResult> { E::delete_many().exec(db).await }

// => ?write
async fn empty_both<A: EntityTrait, B: EntityTrait>(db: &Db) { join!(A::delete_many().exec(db), B::delete_many().exec(db)); }

// => ?write
async fn add_all<A: ActiveModelTrait>(db: &Db, all: Vec<A>) { join_all(all.into_iter().map(|one| one.insert(db))).await; }

// => D:beds D:sowings ?write
async fn dig_up(db: &Db, bed: bed::Model) -> Result<DeleteResult> { bed.cascade_delete(db).await }

// => I:plants U:plants ?write
async fn sow(db: &Db, bed: bed::ActiveModel) { plant::ActiveModel::builder().add_bed(bed).save(db).await; }

// => R:plants U:plants ?write
async fn sow_more(db: &Db, bed: bed::ActiveModel) -> Result<plant::ActiveModelEx> {
    let mut plant = Plant::load().one(db).await?.unwrap().into_active_model();
    plant.beds.push(bed);
    plant.save(db).await
}

// =>
fn no_query(seen: &mut HashSet<bed::Model>, bed: bed::Model) { seen.insert(bed); }

// => R:beds
async fn page_and_total(db: &Db) -> Result<Page> {
    let query = Bed::find().order_by_asc(bed::Column::Name);
    Ok((query.clone().count(db).await?, query.paginate(db, 10).fetch_page(0).await?))
}

// => R:beds
async fn any_column(db: &Db, column: bed::Column) -> Result<Rows> { Bed::find().select_only().column(column).into_json().all(db).await }

// => R:beds
async fn total_area(db: &Db) -> Result<Rows> { Bed::find().select_only().expr(Expr::cust("sum(m2)")).into_tuple().one(db).await }

#[derive(DerivePartialModel)]
#[sea_orm(entity = "Bed")]
struct Plot { #[sea_orm(from_col = "area")] size: i32 }

// => R:beds(m2)
async fn plots(db: &Db) -> Result<Vec<Plot>> { Bed::find().into_partial_model::<Plot>().all(db).await }

// => R:beds R:plants R:sowings
async fn inferred_plots(db: &Db) -> Result<Vec<Crop>> { Bed::find().left_join(Plant).into_partial_model().all(db).await }

// => R:plants R:sowings(bed_id,plant_id)
async fn crops(db: &Db, beds: &[bed::Model]) -> Result<Crops> { beds.load_many_to_many(Plant, sowing::Entity, db).await }

// => R:plants R:sowings(plant_id)
async fn unsown(db: &Db) -> Result<Plants> {
    let sown = Query::select().column(sowing::Column::PlantId).from(sowing::Entity).to_owned();
    Plant::find().filter(plant::Column::Id.not_in_subquery(sown)).all(db).await
}

// => R:labels(plant_id)
async fn labelled(db: &Db) -> Result<Plants> {
    Plant::find().from_raw_sql(Statement::from_string(Sqlite, "select plant_id from labels")).all(db).await
}

// => R:beds ?read
async fn joined(db: &Db, relation: RelationDef) -> Result<Beds> { Bed::find().join(JoinType::InnerJoin, relation).all(db).await }

// => R:plants ?read
async fn plants_of<M: ModelTrait>(db: &Db, row: M) -> Result<Plants> { row.find_related(Plant).all(db).await }

// => ?read
async fn all_of<E: EntityTrait>(db: &Db) -> Result<Rows> { E::find().all(db).await }

// => D:labels R:labels
async fn peel(db: &Db, ids: Vec<i32>) {
    let found = try_join_all(ids.into_iter().map(|id| label::Entity::find_by_id(id).one(db))).await?;
    for one in found.into_iter().flatten() { one.delete(db).await?; }
}

// => I:beds U:beds(name)
async fn duplicate(db: &Db, old: bed::Model) -> Result<bed::ActiveModel> {
    bed::ActiveModel { id: NotSet, name: Set(String::new()), ..old.into() }.save(db).await
}

// => U:beds(m2)
async fn shrink(db: &Db, id: i32) -> Result<bed::Model> {
    Bed::update(bed::ActiveModel { id: Set(id), name: NotSet, area: Set(1) }).exec(db).await
}

// => U:beds
async fn merge(db: &Db, form: Form) -> Result<bed::Model> { bed::ActiveModel { area: Set(1), ..form.into() }.update(db).await }

// => U:beds
async fn either_source(db: &Db, old: Option<bed::Model>) -> Result<bed::Model> {
    let mut bed = match old { Some(old) => old.into_active_model(), None => other_crate::draft() };
    bed.area = Set(1);
    ActiveModelTrait::update(bed, db).await
}

// => U:beds
fn begin_update() -> UpdateMany<Bed> { Bed::update_many().col_expr(bed::Column::Area, Expr::value(0)) }

// =>
async fn finish_update(db: &Db) -> Result<UpdateResult> { begin_update().exec(db).await }

// => I:plants U:plants(name)
async fn restock(db: &Db, all: Vec<plant::ActiveModel>) -> Result<Inserted> {
    let mut conflict = OnConflict::column(plant::Column::Id);
    conflict.update_columns([plant::Column::Name]);
    Plant::insert_many(all).on_conflict(conflict).exec(db).await
}

// => I:plants
async fn stock(db: &Db, one: plant::ActiveModel) -> Result<Inserted> {
    Plant::insert(one).on_conflict(OnConflict::new().do_nothing().to_owned()).exec(db).await
}

// => I:plants U:plants
async fn stock_as(db: &Db, one: plant::ActiveModel, conflict: OnConflict) -> Result<Inserted> { Plant::insert(one).on_conflict(conflict).exec(db).await }

#[derive(DeriveIden)]
enum RainGauges { Table, LastLevel }

// => U:rain_gauges(last_level)
async fn pour_out(db: &Db) -> Result<ExecResult> {
    let mut update = Query::update();
    update.table(RainGauges::Table).values([(RainGauges::LastLevel, 0.into())]);
    db.execute(db.get_database_backend().build(&update)).await
}

// => ?write
async fn empty_named(db: &Db, name: &str) -> Result<ExecResult> { db.execute(Query::delete().from_table(Alias::new(name))).await }

// => ?write
async fn script(db: &Db, sql: &str) -> Result<ExecResult> { db.execute_unprepared(sql).await }

// => ?write
async fn of_another_crate(db: &Db, user: accounts::user::Model) -> Result<DeleteResult> { user.delete(db).await }

// => ?write
async fn from_a_map(state: &State, beds: HashMap<i32, bed::Model>) { beds.remove(&1).unwrap().delete(&state.db).await; }

// =>
async fn create_tables(db: &Db) -> Result<ExecResult> { db.execute(&Schema::new(Sqlite).create_table_from_entity(Bed)).await }

// =>
async fn lookalikes(db: &Db, request: &mut Request, bucket: Bucket, key: &str) {
    request.extensions_mut().insert(db.clone());
    bucket.delete(key).await;
}

impl MigrationTrait for Migration {
    // =>
    async fn up(&self, manager: &SchemaManager) { Bed::delete_many().exec(manager.get_connection()).await; }
}

mod note {
    #[derive(DeriveEntity)]
    pub struct Entity;
    impl EntityName for Entity {
        fn table_name(&self) -> &str { "Notes" }
    }

    #[derive(DeriveModel)]
    pub struct Model { pub id: i32, pub text: String, pub edited_at: i64 }
    pub enum Column { Id, #[sea_orm(column_name = "body")] Text, EditedAt }
    pub enum PrimaryKey { Id }

    impl ActiveModelBehavior for ActiveModel {
        async fn before_save<C>(mut self, _: &C, _: bool) -> Result<Self> {
            self.edited_at = Set(now());
            Ok(self)
        }
    }

    impl Model {
        // => U:notes(body,edited_at)
        async fn erase(self, db: &Db) -> Result<Self> {
            ActiveModel { id: Set(self.id), text: Set(String::new()), ..Default::default() }.update(db).await
        }
    }
}

mod chore {
    #[derive(DeriveEntityModel)]
    #[serde(rename_all = "kebab-case")]
    #[sea_orm(table_name = "chores", rename_all = "camelCase")]
    pub struct Model { #[sea_orm(primary_key)] pub id: i32, pub short_name: String, pub done: bool }

    // => U:chores(shortname)
    async fn reword(db: &Db) -> Result<ModelEx> { ActiveModel::builder().set_id(1).set_short_name("").update(db).await }
}

// => R:beds
async fn square_beds(db: &Db) -> Result<u64> { Bed::find().filter(Expr::col(bed::Column::Id).equals(Alias::new("m2"))).count(db).await }

// => R:beds
async fn grouped(db: &Db) -> Result<Rows> { db.query_all(Query::select().from(Bed).column(bed::Column::Id).group_by_col("name")).await }

// => R:beds(id,m2) R:sowings(bed_id)
async fn large_and_sown(db: &Db) -> Result<u64> {
    let large = bed::Relation::Sowing.def().on_condition(|_, _| bed::Column::Area.gt(9).into_condition());
    Bed::find().join(JoinType::InnerJoin, large).count(db).await
}

// => R:beds R:sowings
async fn sown_if(db: &Db, test: Test) -> Result<u64> {
    Bed::find().join(JoinType::InnerJoin, bed::Relation::Sowing.def().on_condition(test)).count(db).await
}

struct Checked<T>(T);
impl<T> Checked<T> { fn into_inner(self) -> T { self.0 } }
impl<T> Deref for Checked<T> { type Target = T; fn deref(&self) -> &Self::Target { &self.0 } }
struct Signed<U, T> { user: U, form: T }
struct Rename { name: String }
impl Rename { fn draft(&self) -> bed::ActiveModel { todo!() } }

// => U:beds
async fn by_pattern(db: &Db, Checked(form): Checked<Rename>) { form.draft().update(db).await; }

// => U:beds
async fn by_position(db: &Db, form: Checked<Json<Rename>>) { form.0.0.draft().update(db).await; }

// => U:beds
async fn by_method(db: &Db, form: Checked<Rename>) { form.into_inner().draft().update(db).await; }

// => U:beds
async fn by_deref(db: &Db, form: Checked<Rename>) { form.draft().update(db).await; }

// => D:labels
async fn by_field(db: &Db, Signed { form, .. }: Signed<bed::Model, label::Model>) { form.delete(db).await; }

// => ?write
async fn of_any_type<T>(db: &Db, Checked(row): Checked<T>) { row.delete(db).await; }
