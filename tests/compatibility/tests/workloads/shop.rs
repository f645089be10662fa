//! Rows and lists with 1 % writes. A write changes a price, moves a row to another shelf, inserts it or
//! deletes it. The same requests run with four styles of attributes.

use std::collections::BTreeMap;
use std::sync::Mutex;

use fastrand::Rng;
use hydracache::{HydraCacheEntity, cached, invalidates};
use serde::{Deserialize, Serialize};

use crate::meter::{Figures, Meter, popular};
use crate::replicas::{Place, Replicas};

const IDS: u64 = 100;
const SHELVES: u64 = 10;
const REQUESTS: usize = 4_000;

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Style {
    /// No derive. Reads and writes state the tags of the row and of its shelf.
    Plain,
    /// The attributes have their tags, and the rows have the derive too.
    Derived,
    /// Only the derive gives tags to the reads. A write names its row.
    Untagged,
    /// With the derive. Lists state the collection, and a write names it beside its row.
    Wide,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Row {
    id: u64,
    shelf: u64,
    price: usize,
}

struct Database {
    rows: Mutex<BTreeMap<u64, Row>>,
    meter: Meter,
}

impl Database {
    fn row(&self, id: u64) -> Option<Row> {
        self.rows.lock().unwrap().get(&id).copied()
    }

    fn list(&self, shelf: u64) -> Vec<Row> {
        self.rows.lock().unwrap().values().filter(|row| row.shelf == shelf).copied().collect()
    }

    fn set(&self, id: u64, new: Option<Row>) {
        let mut rows = self.rows.lock().unwrap();
        rows.remove(&id);
        rows.extend(new.map(|row| (id, row)));
    }
}

/// The write of a row, which leaves the shelf `from` and enters the shelf `to`.
struct Change {
    id: u64,
    from: u64,
    to: u64,
    new: Option<Row>,
}

enum Request {
    Row(u64),
    List(u64),
    Write(Change),
}

/// The caller names the parameters, because the tags of its attributes refer to them.
macro_rules! style {
    ($name:ident: $item:item #[$row:meta] $id:ident, #[$list:meta] $shelf:ident, #[$save:meta] $change:ident) => {
        mod $name {
            use super::*;

            #[derive(Clone, PartialEq, Serialize, Deserialize)]
            $item

            #[$row]
            async fn row(db: &Database, $id: u64) -> Option<Item> {
                db.meter.load();
                db.row($id).map(|row| Item(row.id, row))
            }

            #[$list]
            async fn list(db: &Database, $shelf: u64) -> Vec<Item> {
                db.meter.load();
                db.list($shelf).into_iter().map(|row| Item(row.id, row)).collect()
            }

            #[$save]
            async fn save(db: &Database, $change: &Change) {
                db.set($change.id, $change.new);
            }

            pub(super) async fn serve(db: &Database, request: &Request) {
                match request {
                    Request::Row(id) => db.meter.compare(row(db, *id).await.map(|item| item.1), db.row(*id)),
                    Request::List(shelf) => {
                        let rows = list(db, *shelf).await.iter().map(|item| item.1).collect();
                        db.meter.compare(rows, db.list(*shelf));
                    }
                    Request::Write(change) => save(db, change).await,
                }
            }
        }
    };
}

style! { plain:
    struct Item(u64, Row);
    #[cached(skip(db), tags = ["item:{id}"])] id,
    #[cached(skip(db), tags = ["shelf:{shelf}"])] shelf,
    #[invalidates(tags = ["item:{change.id}", "shelf:{change.from}", "shelf:{change.to}"])] change
}

style! { derived:
    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "book", collection = "books")]
    struct Item(#[hydracache(id)] u64, Row);
    #[cached(skip(db), tags = ["book:{id}"])] id,
    #[cached(skip(db), only = ["shelf:{shelf}"])] shelf,
    #[invalidates(tags = ["book:{change.id}", "shelf:{change.from}", "shelf:{change.to}"])] change
}

style! { untagged:
    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "toy", collection = "toys")]
    struct Item(#[hydracache(id)] u64, Row);
    #[cached(skip(db))] id,
    #[cached(skip(db))] shelf,
    #[invalidates(tags = ["toy:{change.id}"])] change
}

style! { wide:
    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "tool", collection = "tools")]
    struct Item(#[hydracache(id)] u64, Row);
    #[cached(skip(db), tags = ["tool:{id}"])] id,
    #[cached(skip(db), tags = ["tools"])] shelf,
    #[invalidates(tags = ["tool:{change.id}", "tools"])] change
}

fn request(number: usize, random: &mut Rng, db: &Database) -> Request {
    let (id, shelf) = (popular(random, IDS), random.u64(..SHELVES));
    match random.u8(..100) {
        0 => {
            let from = db.row(id).map_or(shelf, |row| row.shelf);
            let to = if random.bool() { from } else { shelf };
            let new = (random.u8(..10) > 0).then_some(Row { id, shelf: to, price: number });
            Request::Write(Change { id, from, to, new })
        }
        1..20 => Request::List(shelf),
        _ => Request::Row(id),
    }
}

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn run(style: Style, place: Place) -> Figures {
    let (replicas, mut random) = (Replicas::start(place).await, Rng::with_seed(1));
    let rows = (0..IDS).filter(|id| id % 11 != 5).map(|id| (id, Row { id, shelf: id % SHELVES, price: 0 }));
    let db = Database { rows: Mutex::new(rows.collect()), meter: Meter::default() };
    for number in 0..REQUESTS {
        let request = request(number, &mut random, &db);
        let call = Box::pin(async {
            match style {
                Style::Plain => plain::serve(&db, &request).await,
                Style::Derived => derived::serve(&db, &request).await,
                Style::Untagged => untagged::serve(&db, &request).await,
                Style::Wide => wide::serve(&db, &request).await,
            }
        });
        match request {
            Request::Write(_) => replicas.write(number, call).await,
            _ => replicas.read(number, call).await,
        }
    }
    match (style, place) {
        (Style::Wide, _) => {
            // The runtime of the process has the problems of the attributes.
            let is_named = hydracache::Runtime::current()
                .problems()
                .iter()
                .any(|problem| problem.contains("wide::save"));
            [replicas.costs(&db.meter), vec![("writes that no problem names", (!is_named).into())]].concat()
        }
        // A problem may advise a tag for the absent rows.
        (Style::Untagged, Place::Redis) => replicas.costs(&db.meter),
        _ => replicas.figures(&db.meter),
    }
}
