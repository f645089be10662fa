//! Calls each function that uses SeaORM, on a new database.

use std::fmt::Debug;
use std::sync::mpsc::{self, Receiver};

use futures_util::FutureExt as _;
use garden::entities::prelude::*;
use garden::entities::{bed, plant, shed, tool};
use garden::{beds, plants, sheds};
use orm_forms::with_sea_orm::dense::{self, chore, duty, gardener};
use orm_forms::with_sea_orm::writes::{self, Form};
use orm_forms::with_sea_orm::{composed, reads};
use sea_orm::{ConnectionTrait as _, DbBackend, DbConn, DbErr, NotSet, Schema, Set, Statement};
use tokio::runtime::Builder;

use crate::comparison::assert_found;
use crate::recording::{Call, LOGGED_CHANGES, LOGGING_SCRIPT};

const SURPLUS: &[&str] = &[
    // The function does not list the fields that are set.
    "edit: updates beds.*",
    "submit: updates beds.*",
    "store: updates beds.*",
    "zero: updates beds.*",
    "merge: updates beds.*",
    // `save` decides at run time whether it updates.
    "duplicate: updates beds.*",
    "build_shed: updates sheds.*",
    "equip: updates sheds.*",
    // Only the compiler knows these tables.
    "empty: unknown write",
    "empty_both: unknown write",
    "add_all: unknown write",
    // These also write related rows.
    "tear_down: unknown write",
    "clear_out: unknown write",
    "build_shed: unknown write",
    "equip: unknown write",
];

const MORE_ROWS: &str = "
    insert into gardeners values (1, 'Ada', false);
    insert into chores values (1, 'mow');
    insert into duties values (1, 1)";

#[test]
fn the_check_finds_what_sea_orm_sends() {
    let mut calls = service_calls();
    calls.extend(read_calls());
    calls.extend(write_calls());
    calls.extend(composed_calls());
    calls.extend(dense_calls());
    assert_found("../services/garden", "src/with_sea_orm", &calls, SURPLUS);
}

fn service_calls() -> Vec<Call> {
    vec![
        record("one_bed", async |db| beds::one_bed(db, 1).await),
        record("sign", async |db| beds::sign(db, 1).await),
        record("sown", async |db| beds::sown(db, 1).await),
        record("resize + one_bed", async |db| beds::resize(db, 1, 9).await),
        record("water + one_bed", async |db| beds::water(db, 1).await),
        record("sow + insert_sowing", async |db| beds::sow(db, 1, 2).await),
        record("plough", async |db| beds::plough(db, 1).await),
        record("catalog", plants::catalog),
        record("label_text", async |db| plants::label_text(db, 1).await),
        record("buy", async |db| plants::buy(db, "kale".into()).await),
        record("weed", async |db| plants::weed(db, 3).await),
        record("one_shed", async |db| sheds::one_shed(db, 1).await),
        record("one_tool", async |db| sheds::one_tool(db, 7).await),
        record("rename_tool", async |db| sheds::rename_tool(db, 7, "shovel").await),
        record("demolish", async |db| sheds::demolish(db, 2).await),
    ]
}

fn read_calls() -> Vec<Call> {
    vec![
        record("areas", async |db| reads::areas(db, 1).await),
        record("plants_in", async |db| reads::plants_in(db, &bed()).await),
        record("labels", reads::labels),
        record("layout", reads::layout),
        record("beds_of", async |db| reads::beds_of(db, &plant()).await),
        record("crops", async |db| reads::crops(db, &[bed()]).await),
        record("plots", reads::plots),
        record("unsown", reads::unsown),
        record("dry", reads::dry),
        record("labelled", reads::labelled),
    ]
}

fn write_calls() -> Vec<Call> {
    vec![
        record("edit", async |db| writes::edit(db, bed(), form()).await),
        record("submit", async |db| writes::submit(db, form()).await),
        record("rename", async |db| writes::rename(db, bed(), "East".into()).await),
        record("shrink", async |db| writes::shrink(db, 1).await),
        record("drain", async |db| writes::drain(db, bed()).await),
        record("overwrite", async |db| writes::overwrite(db, bed()).await),
        record("store", async |db| {
            writes::store(db, bed::ActiveModel { id: NotSet, ..bed().into() }).await?;
            writes::store(db, bed::ActiveModel { area: Set(9), ..bed().into() }).await
        }),
        record("duplicate", async |db| writes::duplicate(db, bed()).await),
        record("wipe_labels", writes::wipe_labels),
        record("restock", async |db| writes::restock(db, vec![plant()]).await),
        record("flood", writes::flood),
        record("pave", writes::pave),
        record("pull_nettles", writes::pull_nettles),
        record("empty", writes::empty::<Bed>),
        record("empty_both", writes::empty_both::<Bed, Label>),
        record("add_all", async |db| writes::add_all(db, vec![new_tool()]).await),
    ]
}

fn composed_calls() -> Vec<Call> {
    let draft = bed::ActiveModel { area: Set(9), ..bed().into() };
    vec![
        record("large_names + planted + is_large", composed::large_names),
        record("growing", async |db| composed::growing(db, Some("bean")).await),
        record("all_but_name", composed::all_but_name),
        record("page", composed::page),
        record("zero", async |db| composed::zero(db, bed::Column::Waterings).await),
        record("patch", async |db| composed::patch(db, Some("East".into())).await),
        record("merge", async |db| composed::merge(db, draft).await),
        record("keep_name", async |db| composed::keep_name(db, bed()).await),
        record("rain", composed::rain),
    ]
}

fn dense_calls() -> Vec<Call> {
    let gardener = gardener::Model { id: 1, name: "Ada".into(), edited: false };
    let shed = shed::Model { id: 1, name: "Red".into() };
    vec![
        record("rota", dense::rota),
        record("colleagues", dense::colleagues),
        record("named_shed", async |db| dense::named_shed(db, "Red").await),
        record("sell_shed", async |db| dense::sell_shed(db, "Green").await),
        record("retire", async |db| dense::retire(db, 1).await),
        record("anonymize", async |db| dense::anonymize(db, gardener).await),
        record("reword", async |db| dense::reword(db, 1, "rake").await),
        record("tear_down", async |db| dense::tear_down(db, shed.clone()).await),
        record("clear_out", async |db| dense::clear_out(db, shed.into()).await),
        record("build_shed", async |db| dense::build_shed(db, new_tool()).await),
        record("equip", async |db| dense::equip(db, new_tool()).await),
    ]
}

fn bed() -> bed::Model {
    bed::Model { id: 1, name: "North".into(), area: 4, waterings: 0 }
}

fn plant() -> plant::Model {
    plant::Model { id: 1, name: "bean".into() }
}

fn form() -> Form {
    Form { id: 1, name: "East".into() }
}

fn new_tool() -> tool::ActiveModel {
    tool::ActiveModel { id: NotSet, shed_id: Set(1), name: Set("hoe".into()) }
}

fn record<T, E: Debug>(functions: &'static str, call: impl AsyncFnOnce(&DbConn) -> Result<T, E>) -> Call {
    let recording = async {
        let (db, sent) = recording_connection().await.unwrap();
        call(&db).await.expect(functions);
        let statements = sent.try_iter().collect();
        Call { functions, statements, logged_changes: select_text(&db, LOGGED_CHANGES).await }
    };
    // Boxed, so that tokio's `block_on` is compiled once, and not for each call.
    Builder::new_current_thread().enable_all().build().unwrap().block_on(recording.boxed_local())
}

async fn recording_connection() -> Result<(DbConn, Receiver<String>), DbErr> {
    let mut db = garden::connect().await?;
    let schema = Schema::new(DbBackend::Sqlite);
    db.execute(&schema.create_table_from_entity(gardener::Entity)).await?;
    db.execute(&schema.create_table_from_entity(chore::Entity)).await?;
    db.execute(&schema.create_table_from_entity(duty::Entity)).await?;
    db.execute_unprepared(include_str!("../../../services/garden/tests/rows.sql")).await?;
    db.execute_unprepared(MORE_ROWS).await?;
    db.execute_unprepared(&select_text(&db, LOGGING_SCRIPT).await).await?;
    let (sender, sent) = mpsc::channel();
    db.set_metric_callback(move |query| sender.send(query.statement.sql.clone()).unwrap());
    Ok((db, sent))
}

async fn select_text(db: &DbConn, query: &str) -> String {
    let row = db.query_one_raw(Statement::from_string(DbBackend::Sqlite, query)).await.unwrap();
    row.unwrap().try_get_by_index(0).unwrap()
}
