//! The advice on frequent invalidations follows from the entries that each write ends.

use hydracache::HydraCacheEntity;
use test_fixtures::cures::warnings_after;

use super::*;

#[cached(tags = ["ware:{id}"])]
fn stock(id: u64) -> u64 {
    id
}

#[invalidates(tags = ["ware:{id}"])]
fn sell(id: u64) {}

/// The warnings when 200 rows are written in turn, four a second, and each is then read `reads` times.
async fn with_single_rows(reads: usize) -> Vec<serde_json::Value> {
    let clock = ManualClock::new();
    let runtime = Runtime::builder().cache(local().clock(clock.clone())).build().unwrap();
    let _cache = runtime.enter();
    let mut warnings = warnings_after(&runtime, async {
        for id in (0..200).cycle().take(800) {
            sell(id);
            (0..reads).for_each(|_| _ = stock(id));
            clock.advance(SECOND / 4);
        }
    })
    .await;
    warnings.retain(|warning| warning["kind"] == "invalidated_often");
    warnings
}

#[tokio::test]
async fn writes_that_end_one_entry_are_no_mistake_while_most_calls_hit() {
    assert_eq!(with_single_rows(3).await, [""; 0]);
}

#[tokio::test]
async fn the_tag_of_one_row_is_not_called_too_wide_and_its_entries_have_their_own_age() {
    let warning = with_single_rows(1).await.remove(0);
    let cure = warning["cure"].as_str().unwrap();
    assert!(warning["text"].as_str().unwrap().ends_with("entries live 50 s"), "{warning}");
    assert!(!cure.contains("narrower") && cure.contains("keep the invalidation"), "{cure}");
    assert!(!cure.contains("`ttl`"), "that would delay a revocation: {cure}");
}

#[cached(tags = ["members_of:{club}"])]
fn role(club: u64) -> u64 {
    club
}

#[cached]
fn may_write(club: u64) -> bool {
    role(club) > 0
}

#[cached]
fn menu(club: u64) -> bool {
    may_write(club)
}

#[invalidates(tags = ["members_of:{club}"])]
fn set_role(club: u64) {}

#[tokio::test]
async fn the_hits_of_its_cached_callers_count_for_a_function() {
    let with_reads = async |reads: usize| {
        advice(local(), async |_, _| {
            (0..reads).for_each(|_| _ = menu(1));
            set_role(1);
        })
        .await
    };
    assert!(with_reads(1).await.contains_key("invalidated_often"));
    assert_eq!(with_reads(100).await, Cures::default());
}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "bill", collection = "bills", tags = ["payer:{payer}"])]
struct Bill {
    #[hydracache(id)]
    id: u64,
    payer: u64,
}

#[cached(tags = ["bills"])]
fn open_list(payer: u64) -> Vec<Bill> {
    vec![Bill { id: payer, payer }]
}

#[cached(only = ["bills", "payer:{payer}"])]
fn narrow_list(payer: u64) -> Vec<Bill> {
    vec![Bill { id: payer, payer }]
}

#[cached]
fn whole_list() -> Vec<Bill> {
    vec![Bill { id: 0, payer: 0 }]
}

#[invalidates(tags = ["bill:{id}", "payer:{id}"])]
fn save(id: u64) {}

async fn with_lists(list: fn(u64) -> Vec<Bill>) -> Cures {
    advice(local(), async |round, clock| {
        (0..20).for_each(|payer| _ = list(payer));
        clock.advance(SECOND);
        save(round % 20);
    })
    .await
}

#[tokio::test]
async fn lists_that_any_row_ends_are_cured_by_the_tag_of_the_derive() {
    let (before, after) = (with_lists(open_list).await, with_lists(narrow_list).await);
    assert_cured(
        "invalidated_often",
        r#"replace `bills` with `only = ["bills", "payer:{payer}"]`"#,
        [&before, &after],
    );
    assert!(before["invalidated_often"].contains("old and new tag"), "{before:?}");
}

#[tokio::test]
async fn the_list_of_all_rows_cannot_be_narrowed() {
    let cures = advice(local(), async |round, _| (whole_list(), save(round + 1))).await;
    let cure = &cures["invalidated_often"];
    assert!(!cure.contains("narrower") && !cure.contains("payer:{payer}"), "{cure}");
}

#[tokio::test]
async fn a_list_that_few_writes_change_is_cured_by_a_tag_of_those() {
    #[cached(only = ["overdue"])]
    fn overdue() -> Vec<Bill> {
        vec![Bill { id: 0, payer: 0 }]
    }

    #[invalidates(tags = ["overdue"])]
    fn remind() {}

    let before = advice(local(), async |round, _| (whole_list(), save(round + 1))).await;
    let after = advice(local(), async |round, _| (overdue(), save(round + 1))).await;
    assert_cured("invalidated_often", "give those a tag, and put that into `only`", [&before, &after]);
}

#[tokio::test]
async fn the_rate_counts_each_write_once() {
    #[cached(tags = ["rota"])]
    fn rota() {}
    #[invalidates(tags = ["rota"])]
    fn hire() {}
    #[invalidates(tags = ["rota"])]
    #[invalidates(all(rota))]
    fn dismiss() {}

    const WRITES: f64 = 40.0;
    // The rate is by the real time, of which at least a second counts.
    let mut rates = Vec::new();
    for _ in 0..20 {
        let began = std::time::Instant::now();
        let runtime = Runtime::isolated();
        let _cache = runtime.enter();
        let cache = runtime.default_cache();
        let writes: [&dyn Fn(); 4] = [&hire, &dismiss, &|| cache.invalidate_tag("rota").fire(), &|| {
            cache.invalidate_tag("rota").fire();
        }];
        let warnings = warnings_after(&runtime, async {
            for write in (0..10).flat_map(|_| writes) {
                rota();
                write();
            }
        })
        .await;
        let Some(warning) = warnings.iter().find(|warning| warning["kind"] == "invalidated_often") else {
            continue;
        };
        let rate: f64 = warning["text"].as_str().unwrap().split(' ').nth(1).unwrap().parse().unwrap();
        assert!(rate <= 60.0 * WRITES, "{warning}");
        if rate >= 0.9 * 60.0 * WRITES / began.elapsed().as_secs_f64().max(1.0) {
            return;
        }
        rates.push(rate);
    }
    panic!("{WRITES} writes gave the rates {rates:?}");
}
