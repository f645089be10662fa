//! The advice for a read of one row that the writes of other rows keep invalidating.

use hydracache::HydraCacheEntity;
use test_fixtures::cures::warnings_after;

use super::*;

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "nurse", collection = "nurses")]
struct Nurse(#[hydracache(id)] u64);

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "ward", collection = "wards")]
struct Ward(#[hydracache(id)] u64, Option<Nurse>);

#[derive(Clone)]
struct Json<T>(T);

#[invalidates(tags = ["nurse:{id}"])]
fn hire(id: u64) {}

#[invalidates(tags = ["ward:{id}"])]
fn open(id: u64) {}

/// The advice while each round reads 20 keys, and inserts other rows.
async fn while_hiring(read: fn(u64)) -> Cures {
    open(0);
    advice(local(), async |round, _| {
        (0..20).for_each(read);
        hire(1_000 + round);
    })
    .await
}

/// A test for each function, which is `before` and `after` with different options.
macro_rules! cured_lookups {
    ($($name:ident, $advised:expr, ($($before:tt)*) => ($($after:tt)*)
        fn($argument:ident) -> $output:ty $body:block)*) => {$(
        #[tokio::test]
        async fn $name() {
            #[cached($($before)*)]
            fn before($argument: u64) -> $output $body
            #[cached($($after)*)]
            fn after($argument: u64) -> $output $body

            let warned = while_hiring(|id| _ = before(id)).await;
            let cured = while_hiring(|id| _ = after(id)).await;
            assert_cured("invalidated_often", $advised, [&warned, &cured]);
            let cure = &warned["invalidated_often"];
            assert_eq!(cure.contains("`only = "), cure.contains("`only` promises that no other row"), "{cure}");
        }
    )*};
}

cured_lookups! {
    untagged, "add `nurse:{id}` to its `tags`.", () => (tags = ["nurse:{id}"])
        fn(id) -> Nurse { Nurse(id) }
    tagged_only_with_the_collection, "add `nurse:{id}` to its `tags`, and remove `nurses`",
        (tags = ["nurses"]) => (tags = ["nurse:{id}"])
        fn(id) -> Nurse { Nurse(id) }
    also_tagged_with_the_collection, "remove `nurses`", (tags = ["nurses", "nurse:{id}"]) => (tags = ["nurse:{id}"])
        fn(id) -> Nurse { Nurse(id) }
    often_absent, r#"`only = ["nurse:{id}"]`"#, (tags = ["nurse:{id}"], none = "1h") => (only = ["nurse:{id}"], none = "1h")
        fn(id) -> Option<Nurse> { (id == 0).then_some(Nurse(id)) }
    with_a_none_inside, r#"`only = ["ward:{id}"]`"#, (tags = ["ward:{id}"]) => (only = ["ward:{id}"])
        fn(id) -> Ward { Ward(id, None) }
    in_a_wrapper, r#"`only = ["nurse:{id}"]`"#, () => (only = ["nurse:{id}"])
        fn(id) -> Json<Nurse> { Json(Nurse(id)) }
    by_a_unique_column, "write `only = []`, and remove `nurses`", (tags = ["nurses"]) => (only = [])
        fn(badge) -> Nurse { Nurse(badge) }
    a_list_with_rows_inside, r#"`only = ["wards"]`"#, () => (only = ["wards"])
        fn(page) -> Vec<Ward> { vec![Ward(page, Some(Nurse(page)))] }
}

#[tokio::test]
async fn needless_loads_get_a_hint_although_most_calls_hit() {
    #[cached]
    fn nurse(id: u64) -> Nurse {
        Nurse(id)
    }

    let clock = ManualClock::new();
    let runtime = Runtime::builder().cache(local().clock(clock.clone())).build().unwrap();
    let _cache = runtime.enter();
    let warnings = warnings_after(&runtime, async {
        for round in 0..10 {
            (0..400).for_each(|call| _ = nurse(call % 20));
            clock.advance(SECOND);
            hire(1_000 + round);
        }
    })
    .await;
    let warning = warnings.iter().find(|warning| warning["kind"] == "invalidated_often").unwrap();
    assert_eq!(warning["severity"], "hint");
    assert!(warning["cure"].as_str().unwrap().contains("add `nurse:{id}` to its `tags`"), "{warning}");
}
