//! The requests of the garden.

use garden::entities::prelude::*;
use garden::{beds, plants, sheds};
use sea_orm::{ConnectionTrait as _, Database, DbBackend, DbConn, Schema};

pub const READS: &[&str] = &["sign", "sown", "catalog", "label_text", "one_shed", "one_tool"];

/// Each write with its weight.
pub const WRITES: &[(&str, usize)] = &[
    ("water", 20),
    ("sow", 20),
    ("buy", 5),
    ("resize", 5),
    ("rename_tool", 5),
    ("weed", 1),
    ("plough", 1),
    ("demolish", 1),
];

pub const UNCACHED_WRITES: &[&str] = &["water"];

/// Only a plant that is not sown, and only an empty shed, can be deleted.
const ROWS: &str = "
    insert into beds select n, 'Bed ' || n, 4, 0 from numbers;
    insert into plants select n, 'Plant ' || n from numbers;
    insert into sowings select next, n from numbers where n % 2 = 0;
    insert into labels select n, next, 'Label ' || n from numbers;
    insert into sheds select n, 'Shed ' || n from numbers;
    insert into tools select n, 1, 'Tool ' || n from numbers;";

pub struct Service(DbConn);

impl Service {
    /// SeaORM opens one connection to SQLite.
    pub async fn connect(file: &str) -> Self {
        Self(Database::connect(format!("sqlite:{file}?mode=rwc")).await.unwrap())
    }

    pub async fn create(&self, numbers: &str) {
        let schema = Schema::new(DbBackend::Sqlite);
        let tables = [
            schema.create_table_from_entity(Bed),
            schema.create_table_from_entity(Plant),
            schema.create_table_from_entity(Sowing),
            schema.create_table_from_entity(Label),
            schema.create_table_from_entity(Shed),
            schema.create_table_from_entity(Tool),
        ];
        self.0.execute_unprepared(numbers).await.unwrap();
        for table in tables {
            self.0.execute(&table).await.unwrap();
        }
        self.0.execute_unprepared(ROWS).await.unwrap();
    }

    pub async fn call_before_commit(&self, hook: impl Fn() + Send + 'static) {
        let mut connection = self.0.get_sqlite_connection_pool().acquire().await.unwrap();
        connection.lock_handle().await.unwrap().set_commit_hook(move || {
            hook();
            true
        });
    }

    pub async fn read(&self, read: &str, id: i64) -> String {
        let db = &self.0;
        let id = id.try_into().unwrap();
        match read {
            "sign" => format!("{:?}", beds::sign(db, id).await),
            "sown" => format!("{:?}", beds::sown(db, id).await),
            "catalog" => format!("{:?}", plants::catalog(db).await),
            "label_text" => format!("{:?}", plants::label_text(db, id).await),
            "one_shed" => format!("{:?}", sheds::one_shed(db, id).await),
            "one_tool" => format!("{:?}", sheds::one_tool(db, id).await),
            _ => unreachable!(),
        }
    }

    /// A write may fail, as when its parent is missing.
    pub async fn write(&self, write: &str, ids: [i64; 2], step: i32) {
        let db = &self.0;
        let [id, other] = ids.map(|id| id.try_into().unwrap());
        match write {
            "water" => drop(beds::water(db, id).await),
            "sow" => drop(beds::sow(db, id, other).await),
            "buy" => drop(plants::buy(db, format!("Text {step}")).await),
            "resize" => drop(beds::resize(db, id, step).await),
            "rename_tool" => drop(sheds::rename_tool(db, id, &format!("Text {step}")).await),
            "weed" => drop(plants::weed(db, id).await),
            "plough" => drop(beds::plough(db, id).await),
            "demolish" => drop(sheds::demolish(db, id).await),
            _ => unreachable!(),
        }
    }
}
