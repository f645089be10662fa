//! One set of reads and writes, for entities with different names.

use std::cell::Cell;

use hydracache::HydraCache;
use hydracache::key::TagSet;
use hydracache_db::DbCache;

thread_local! {
    pub(crate) static LOADS: Cell<u32> = const { Cell::new(0) };
}

fn loaded<T>(value: T) -> T {
    LOADS.set(LOADS.get() + 1);
    value
}

/// Declares an enum, and lists of its variants.
macro_rules! kinds {
    ($name:ident: $($list:ident = [$($kind:ident),*]),*) => {
        #[derive(Debug, Clone, Copy)]
        pub(crate) enum $name { $($($kind,)*)* }

        $(pub(crate) const $list: &[$name] = &[$($name::$kind),*];)*
    };
}

// Each value that has a row has row 1.
kinds!(Read:
    FUNCTIONS = [Row, View, Holder, Absent, AbsentById, Failure, List, Narrowed, Page, PageByRows, Count, Summary],
    QUERIES = [QueryOfRow, QueryOfView, QueryOfList]
);

// Those that begin with `Db` are writes of a `DbCache`.
kinds!(Write: WRITES = [
    Unrelated, OwnRow, NewRow, NewRowEscaped, Collection, CollectionEscaped, AnyRow,
    DbOwnRow, DbNewRow, DbNewView, DbCollection, DbCollectionEscaped, DbTagOfNewRow, DbTagOfCollection, DbAnyRow
]);

pub(crate) trait Program {
    fn title() -> String;
    fn entity_tags() -> [(&'static str, TagSet); 4];
    async fn read(read: Read, cache: &HydraCache);
    async fn write(write: Write, cache: &HydraCache);
}

fn db(cache: &HydraCache) -> DbCache {
    DbCache::new(cache.clone(), "main")
}

/// The caller names `id`, because a template sees only the variables of the place where it is written.
macro_rules! program {
    ($module:ident, $entity:tt, $collection:tt, $row:tt, $any_row:tt, $id:ident) => {
        pub(crate) mod $module {
            use std::io;

            use hydracache::key::TagSet;
            use hydracache::{CacheEntity, HydraCache, HydraCacheEntity, cached, entity_tags, invalidates};
            use serde::{Deserialize, Serialize};

            use super::{Program, Read, Write, db, loaded};

            #[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
            #[hydracache(entity = $entity, collection = $collection)]
            struct Row {
                #[hydracache(id)]
                id: u64,
            }

            /// A second type of the entity, which has the collection only through the first.
            #[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
            #[hydracache(entity = $entity)]
            struct View {
                #[hydracache(id)]
                id: u64,
            }

            #[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
            #[hydracache(entity = "holder")]
            struct Holder {
                #[hydracache(id)]
                id: u64,
                row: Row,
            }

            const ROW: Row = Row { id: 1 };

            #[cached(only = [])]
            fn row() -> Row {
                loaded(ROW)
            }

            #[cached(only = [])]
            fn view() -> View {
                loaded(View { id: 1 })
            }

            #[cached(only = [])]
            fn holder() -> Holder {
                loaded(Holder { id: 5, row: ROW })
            }

            #[cached]
            fn absent() -> Option<Row> {
                loaded(None)
            }

            #[cached(only = [$row])]
            fn absent_by_id($id: u64) -> Option<Row> {
                loaded(None)
            }

            #[cached(tags = [$collection], errors = "1h")]
            fn failure() -> Result<Row, String> {
                loaded(Err("not found".to_owned()))
            }

            #[cached]
            fn list() -> Vec<Row> {
                loaded(vec![ROW])
            }

            #[cached(only = ["team:3"])]
            fn narrowed() -> Vec<Row> {
                loaded(vec![ROW])
            }

            #[cached(tags = |page| entity_tags(&page.0))]
            fn page() -> (Vec<Row>, u8) {
                loaded((vec![ROW], 1))
            }

            #[cached(tags = |page| page.0.iter().flat_map(entity_tags).chain([$collection.into()]).collect::<Vec<_>>())]
            fn page_by_rows() -> (Vec<Row>, u8) {
                loaded((vec![ROW], 1))
            }

            #[cached(tags = [$any_row])]
            fn count() -> u8 {
                loaded(1)
            }

            #[cached(tags = [$collection])]
            fn summary() -> u8 {
                loaded(1)
            }

            #[invalidates(tags = [$row])]
            async fn save($id: u64) {}

            pub(crate) struct Rows;

            impl Program for Rows {
                fn title() -> String {
                    format!("the entity `{}` with the collection `{}`", $entity, $collection)
                }

                fn entity_tags() -> [(&'static str, TagSet); 4] {
                    [
                        ("List", entity_tags(&[ROW])),
                        ("Absent", entity_tags(&None::<Row>)),
                        ("View", entity_tags(&View { id: 1 })),
                        ("Holder", entity_tags(&Holder { id: 5, row: ROW })),
                    ]
                }

                async fn read(read: Read, cache: &HydraCache) {
                    match read {
                        Read::Row => _ = row(),
                        Read::View => _ = view(),
                        Read::Holder => _ = holder(),
                        Read::Absent => _ = absent(),
                        Read::AbsentById => _ = absent_by_id(2),
                        Read::Failure => _ = failure(),
                        Read::List => _ = list(),
                        Read::Narrowed => _ = narrowed(),
                        Read::Page => _ = page(),
                        Read::PageByRows => _ = page_by_rows(),
                        Read::Count => _ = count(),
                        Read::Summary => _ = summary(),
                        Read::QueryOfRow => {
                            let load = || async { loaded(Ok::<_, io::Error>(ROW)) };
                            db(cache).for_entity::<Row>(1).load(load).await.unwrap();
                        }
                        Read::QueryOfView => {
                            let load = || async { loaded(Ok::<_, io::Error>(View { id: 1 })) };
                            db(cache).for_entity::<View>(1).key("view").load(load).await.unwrap();
                        }
                        Read::QueryOfList => {
                            let load = || async { loaded(Ok::<_, io::Error>(vec![ROW])) };
                            db(cache).for_collection::<Row>().load_all(load).await.unwrap();
                        }
                    }
                }

                async fn write(write: Write, cache: &HydraCache) {
                    let escaped = Row::collection_tag().unwrap();
                    let receipt = match write {
                        Write::Unrelated => cache.invalidate_tag("other:1"),
                        Write::OwnRow => return save(1).await,
                        Write::NewRow => return save(2).await,
                        Write::NewRowEscaped => cache.invalidate_tag(Row::entity_tag(&2)),
                        Write::Collection => cache.invalidate_tag($collection),
                        Write::CollectionEscaped => cache.invalidate_tag(escaped),
                        Write::AnyRow => cache.invalidate_tag($any_row),
                        Write::DbOwnRow => db(cache).invalidate_entity::<Row>(1),
                        Write::DbNewRow => db(cache).invalidate_entity::<Row>(2),
                        Write::DbNewView => db(cache).invalidate_entity::<View>(2),
                        Write::DbCollection => db(cache).invalidate_collection($collection),
                        Write::DbCollectionEscaped => db(cache).invalidate_collection(&escaped),
                        Write::DbTagOfNewRow => db(cache).invalidate_tag(concat!($entity, ":2")),
                        Write::DbTagOfCollection => db(cache).invalidate_tag($collection),
                        Write::DbAnyRow => db(cache).invalidate_tag($any_row),
                    };
                    receipt.await.unwrap();
                }
            }
        }
    };
}

program!(plain, "user", "users", "user:{id}", "user:*", id);
program!(non_ascii, "käufer", "покупатели", "käufer:{id}", "käufer:*", id);
program!(percent, "rate%", "100%", "rate%:{id}", "rate%:*", id);
program!(colon_in_entity, "shop:order", "orders", "shop:order:{id}", "shop:order:*", id);
program!(colon_in_collection, "pilot", "pilots:all", "pilot:{id}", "pilot:*", id);
