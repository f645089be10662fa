//! Entities in the keys of a map whose values are entities too.

use std::collections::{BTreeMap, HashMap};
use std::marker::PhantomData;
use std::sync::Arc;

use hydracache::key::SegmentWriter;
use hydracache::prelude::*;
use hydracache::{CacheEntity, entity_tags};
use hydracache_db::DbCache;
use serde::{Deserialize, Serialize};

use crate::inside::ends;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "course", collection = "courses")]
struct Course(#[hydracache(id)] u64);

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "dish", collection = "dishes")]
struct Dish(#[hydracache(id)] u64);

type Menu = BTreeMap<Course, Vec<Dish>>;

fn menu() -> Menu {
    [(Course(1), vec![Dish(7)])].into()
}

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "bistro")]
struct Bistro(#[hydracache(id)] u64, Option<Menu>);

#[track_caller]
fn assert_follows_courses(read: impl Fn()) {
    for tag in ["course:1", "courses", "dish:7"] {
        assert!(ends(tag, &read), "{tag}");
    }
    assert!(!ends("unrelated:1", &read));
}

#[hydracache::test(audit = false)]
async fn a_key_counts_in_each_container() {
    #[cached]
    fn sorted() -> Menu {
        menu()
    }
    #[cached]
    #[allow(clippy::type_complexity, clippy::unnecessary_wraps, reason = "the test is about this type")]
    fn nested() -> Result<Arc<Vec<HashMap<(u8, Course), Dish>>>, String> {
        Ok(Arc::new(vec![[((0, Course(1)), Dish(7))].into()]))
    }
    #[cached]
    fn by_day() -> BTreeMap<u8, Menu> {
        [(0, menu())].into()
    }
    #[cached(bulk = days)]
    fn in_bulk(days: &[u8]) -> HashMap<u8, Menu> {
        days.iter().map(|day| (*day, menu())).collect()
    }
    #[cached]
    fn generic<K: Clone + Ord + From<Course> + Send + Sync + 'static>() -> BTreeMap<K, Dish> {
        [(Course(1).into(), Dish(7))].into()
    }

    assert_follows_courses(|| drop(sorted()));
    assert_follows_courses(|| drop(nested()));
    assert_follows_courses(|| drop(by_day()));
    assert_follows_courses(|| drop(in_bulk(&[0])));
    assert_follows_courses(|| drop(generic::<Course>()));
}

#[hydracache::test(audit = false)]
async fn a_new_key_invalidates_an_empty_map_and_an_error() {
    #[cached(tags = ["dishes"])]
    fn empty() -> Menu {
        Menu::new()
    }
    #[cached(tags = ["dishes"], errors = "1m")]
    fn failed() -> Result<Menu, String> {
        Err("no courses".to_owned())
    }

    assert_follows_courses(|| drop(empty()));
    assert_follows_courses(|| drop(failed()));
}

#[hydracache::test(audit = false)]
async fn only_narrows_the_values_but_not_the_keys() {
    #[cached(only = ["dishes_of:{bistro}"])]
    fn narrowed(bistro: u64) -> Menu {
        menu()
    }
    #[derive(Clone)]
    struct Card(Menu);
    #[cached(only = ["dishes_of:{bistro}"], tags = |card| entity_tags(&card.0))]
    fn in_plain_struct(bistro: u64) -> Card {
        Card(menu())
    }

    for read in [|| drop(narrowed(1)), || drop(in_plain_struct(1))] {
        assert_follows_courses(read);
        assert!(!ends("dish:8", read));
    }
}

#[hydracache::test(audit = false)]
async fn a_key_counts_in_the_field_of_an_entity() {
    #[cached(tags = ["bistro:{id}"])]
    fn bistro(id: u64) -> Bistro {
        Bistro(id, Some(menu()))
    }
    /// Only the bound shows that the field holds entities.
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "buffet")]
    struct Buffet<T: CacheEntity>(#[hydracache(id)] u64, BTreeMap<Course, Vec<T>>);
    #[cached(tags = ["buffet:{id}"])]
    fn buffet(id: u64) -> Buffet<Dish> {
        Buffet(id, menu())
    }

    assert_follows_courses(|| drop(bistro(1)));
    assert_follows_courses(|| drop(buffet(1)));
    assert!(!ends("bistro:2", || drop(bistro(1))));
}

#[hydracache::test(audit = false)]
async fn a_key_counts_in_the_row_of_a_query() {
    let db = DbCache::new(Runtime::current().default_cache().clone(), "town");
    let loads = async || {
        let load = || async { Ok::<_, sqlx::Error>(Bistro(1, Some(menu()))) };
        db.for_entity::<Bistro>(1).load(load).await.unwrap();
        db.cache().stats().loads
    };
    assert_eq!([loads().await, loads().await], [1, 1]);
    db.invalidate_entity::<Course>(1).await.unwrap();
    assert_eq!(loads().await, 2);
}

#[hydracache::test(audit = false)]
async fn a_typed_id_and_an_untracked_field_do_not_count() {
    #[derive(Clone, PartialEq, Eq, Hash)]
    struct Id<T>(u64, PhantomData<fn() -> T>);
    impl<T> KeySegment for Id<T> {
        fn write_segment(&self, out: &mut SegmentWriter<'_>) {
            self.0.write_segment(out);
        }
    }
    #[derive(Clone, PartialEq, Eq, Hash, HydraCacheEntity)]
    #[hydracache(entity = "waiter")]
    struct Waiter(#[hydracache(id)] Id<Self>);
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "shift")]
    struct Shift(#[hydracache(id)] u64, HashMap<Id<Waiter>, Dish>, #[hydracache(untracked)] Menu);

    fn served() -> HashMap<Id<Waiter>, Dish> {
        [(Waiter(Id(1, PhantomData)).0, Dish(7))].into()
    }
    #[cached]
    fn by_waiter() -> HashMap<Id<Waiter>, Dish> {
        served()
    }
    #[cached(tags = ["shift:{id}"])]
    fn shift(id: u64) -> Shift {
        Shift(id, served(), menu())
    }

    for read in [|| drop(by_waiter()), || drop(shift(1))] {
        assert!(ends("dish:7", read) && !ends("waiter:1", read) && !ends("course:1", read));
    }
}
