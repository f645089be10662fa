//! Which tag declares a lookup by id. Each other single row may be replaced by a new one.

use std::collections::HashMap;

use hydracache::entity_tags;
use hydracache::prelude::*;

use crate::inside::ends;

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "pupil", collection = "pupils")]
struct Pupil(#[hydracache(id)] u64);

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "pupil", collection = "prefects", tags = ["pupil:{mentor}"])]
struct Prefect {
    #[hydracache(id)]
    id: u64,
    mentor: u64,
}

/// Defines a function without arguments for each attribute, and lists them with their names.
macro_rules! reads {
    ($($name:ident ($($options:tt)*) -> $type:ty = $value:expr;)*) => {[$({
        #[cached($($options)*)]
        fn $name() -> $type {
            $value
        }
        (stringify!($name), (|| drop(std::hint::black_box([$name()].to_vec()))) as fn())
    }),*]};
}

#[hydracache::test(audit = false)]
async fn only_the_tag_of_its_own_row_from_its_arguments_keeps_a_value_exact() {
    let open = reads! {
        untagged () -> Pupil = Pupil(1);
        of_result (tags = ["pupil:{result.0}"]) -> Pupil = Pupil(1);
        of_closure (tags = |row| [format!("pupil:{}", row.0)]) -> Pupil = Pupil(1);
        of_entity (tags = |row| entity_tags(row).tag("terms")) -> Pupil = Pupil(1);
        of_other_row (tags = ["pupil:2"]) -> Pupil = Pupil(1);
        of_derive (tags = ["pupil:2"]) -> Prefect = Prefect { id: 1, mentor: 2 };
        with_collection (tags = ["pupil:1", "pupils"]) -> Pupil = Pupil(1);
        with_other_collection (tags = ["pupil:1", "prefects"]) -> Pupil = Pupil(1);
        list_of_one (tags = ["pupil:1"]) -> Vec<Pupil> = vec![Pupil(1)];
        absent (tags = ["pupil:1"]) -> Option<Pupil> = None;
    };
    let exact = reads! {
        declared (tags = ["pupil:1"]) -> Pupil = Pupil(1);
        computed (tags = [Pupil::entity_tag(&1), "terms"]) -> Pupil = Pupil(1);
        unique (only = []) -> Pupil = Pupil(1);
        promised_absence (only = ["pupil:1"]) -> Option<Pupil> = None;
    };
    for (name, read) in open {
        assert!(ends("pupil:7", read), "{name}");
    }
    for (name, read) in exact {
        assert!(!ends("pupil:7", read) && ends("pupil:1", read) && ends("pupils", read), "{name}");
    }
}

#[hydracache::test(audit = false)]
async fn a_closure_declares_the_tags_that_need_only_arguments() {
    #[cached(tags = |row| ["pupil:{id}", "desk:{row.0}"])]
    fn pupil(id: u64) -> Pupil {
        Pupil(id)
    }
    assert!(!ends("pupil:7", || _ = pupil(1)) && ends("desk:1", || _ = pupil(1)));
}

#[hydracache::test(audit = false)]
async fn each_key_of_a_bulk_function_is_a_lookup_or_not() {
    #[cached(bulk = ids, tags = ["pupil:{ids}"], none = "cache")]
    fn first(ids: &[u64]) -> HashMap<u64, Pupil> {
        ids.iter().filter(|id| **id < 3).map(|id| (*id, Pupil(1))).collect()
    }
    #[cached(bulk = ids, tags = ["pupil:{ids}"], none = "cache")]
    fn generic<T: CacheEntity + Clone + Send + Sync + 'static>(ids: &[u64]) -> HashMap<u64, T> {
        HashMap::new()
    }

    first(&[1, 2, 3]);
    assert_eq!([1, 2, 3].map(|id| ends("pupil:7", || drop(first(&[id])))), [false, true, true]);
    assert!(ends("pupil:7", || drop(generic::<Pupil>(&[3]))));
}

mod row_of_module {
    hydracache::cached_defaults!(tags = ["pupil:1"]);

    #[hydracache::cached]
    pub(super) fn read() -> super::Pupil {
        super::Pupil(1)
    }
}

mod collection_of_module {
    hydracache::cached_defaults!(tags = ["pupils"]);

    #[hydracache::cached(tags = ["pupil:{id}"])]
    pub(super) fn read(id: u64) -> super::Pupil {
        super::Pupil(id)
    }
}

#[hydracache::test(audit = false)]
async fn a_block_or_a_module_declares_no_lookup_but_its_collection_counts() {
    struct Session(u64);
    #[hydracache::cached_impl(receiver = self.0, tags = ["pupil:{self.0}"])]
    impl Session {
        #[cached]
        fn newest(&self) -> Pupil {
            Pupil(1)
        }

        #[cached(only = ["pupils", "pupils_of:{class}"])]
        fn classmates(&self, class: u64) -> usize {
            1
        }
    }

    assert!(ends("pupil:7", || _ = row_of_module::read()));
    assert!(ends("pupil:7", || _ = collection_of_module::read(1)));
    assert!(ends("pupil:7", || _ = Session(1).newest()));
    let count = || _ = Session(1).classmates(3);
    assert!(!ends("pupil:7", count) && ends("pupils", count) && ends("pupils_of:3", count));
}

#[hydracache::test(audit = false)]
async fn the_collection_means_any_row_in_a_closure_a_put_and_the_manual_api() {
    #[cached(tags = |_| ["pupils"])]
    fn by_closure() -> u8 {
        1
    }
    #[cached(tags = ["pupils"], weight = |_| 1)]
    fn stored() -> u8 {
        1
    }

    assert!(ends("pupil:7", || _ = by_closure()));
    let cache = crate::inside::cache();
    stored::put(2).await.unwrap();
    cache.put("count", 2_u8, CacheOptions::new().tag("pupils")).await.unwrap();
    assert_eq!((stored::peek(), cache.peek::<u8>("count").unwrap()), (Some(2), Some(2)));
    cache.invalidate_tag("pupil:7").await.unwrap();
    assert_eq!((stored::peek(), cache.peek::<u8>("count").unwrap()), (None, None));
}
