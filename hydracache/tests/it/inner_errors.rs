//! An error inside the value is returned, but not stored.

#![allow(clippy::unnecessary_wraps, reason = "the wrappers are what is tested")]

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering::SeqCst};
use std::time::Duration;

use hydracache::testing::ManualClock;
use hydracache::{CacheOptions, HydraCache, Runtime, cached};

use crate::support::{isolated, isolated_sync, runtime_over};

type Answer = Result<u8, String>;

/// Fails once, and then counts its requests.
#[derive(Default)]
struct Source(AtomicU8);

impl Source {
    fn request(&self) -> Answer {
        Some(self.0.fetch_add(1, SeqCst)).filter(|count| *count != 0).ok_or_else(|| "502".to_owned())
    }
}

/// The results of three calls.
fn thrice(call: impl Fn(&Source) -> Answer) -> [Option<u8>; 3] {
    let source = Source::default();
    isolated_sync(|| [(); 3].map(|()| call(&source).ok()))
}

const ONLY_THE_VALUE_IS_STORED: [Option<u8>; 3] = [None, Some(1), Some(1)];

#[test]
fn an_error_inside_ok_or_some_is_not_stored() {
    #[cached(skip(source))]
    fn in_ok(source: &Source) -> Result<Answer, ()> {
        Ok(source.request())
    }
    #[cached(skip(source))]
    fn in_some(source: &Source) -> Option<Answer> {
        Some(source.request())
    }
    #[cached(skip(source))]
    fn deeper(source: &Source) -> Result<Result<Option<Answer>, ()>, ()> {
        Ok(Ok(Some(source.request())))
    }
    #[cached(bulk = ids, skip(source))]
    fn of_each_key(source: &Source, ids: &[u8]) -> HashMap<u8, Answer> {
        ids.iter().map(|id| (*id, source.request())).collect()
    }

    assert_eq!(thrice(|source| in_ok(source).unwrap()), ONLY_THE_VALUE_IS_STORED);
    assert_eq!(thrice(|source| in_some(source).unwrap()), ONLY_THE_VALUE_IS_STORED);
    assert_eq!(thrice(|source| deeper(source).unwrap().unwrap().unwrap()), ONLY_THE_VALUE_IS_STORED);
    assert_eq!(thrice(|source| of_each_key::one(source, 7).unwrap()), ONLY_THE_VALUE_IS_STORED);
}

#[test]
fn an_error_needs_no_serde() {
    #[derive(Clone)]
    struct Down;
    #[cached(skip(source))]
    fn opaque(source: &Source) -> Option<Result<u8, Down>> {
        Some(source.request().map_err(|_| Down))
    }
    assert_eq!(
        thrice(|source| opaque(source).unwrap().map_err(|Down| String::new())),
        ONLY_THE_VALUE_IS_STORED
    );
}

#[test]
fn behind_a_type_parameter_the_name_of_the_type_decides() {
    #[cached(skip(make))]
    fn opaque<T: Clone + Send + Sync + 'static>(make: &dyn Fn() -> T) -> T {
        make()
    }
    #[cached(skip(make))]
    fn with_serde<T: hydracache::value::CacheValue>(make: &dyn Fn() -> T) -> T {
        make()
    }

    assert_eq!(thrice(|source| opaque(&|| source.request())), [None, Some(1), Some(2)]);
    assert_eq!(thrice(|source| with_serde(&|| source.request())), ONLY_THE_VALUE_IS_STORED);
    assert_eq!(thrice(|source| Ok(opaque(&|| source.request().unwrap_or(9)))), [Some(9); 3]);
}

#[test]
fn an_option_stores_a_deliberate_error() {
    #[cached(skip(source), cache_inner_errors)]
    fn verdict(source: &Source) -> Result<Answer, ()> {
        Ok(source.request())
    }
    assert_eq!(thrice(|source| verdict(source).unwrap()), [None; 3]);
}

#[test]
fn no_stale_value_undoes_a_denial_and_a_substitute_expires() {
    #[cached(skip(answer), ttl = "1m", stale_on_error = "1h")]
    fn permission(answer: Result<Result<(), ()>, &'static str>) -> Result<Result<(), ()>, &'static str> {
        answer
    }
    #[cached(skip(source))]
    fn name(source: &Source) -> Option<Answer> {
        Some(source.request())
    }
    #[cached(skip(source))]
    fn page(source: &Source) -> u8 {
        name(source).unwrap().unwrap_or(9)
    }

    let clock = ManualClock::new();
    runtime_over(HydraCache::local().clock(clock.clone()).build()).sync_scope(|| {
        let source = Source::default();
        assert_eq!((permission(Ok(Ok(()))), page(&source)), (Ok(Ok(())), 9));
        clock.advance(Duration::from_mins(2));
        assert_eq!((permission(Ok(Err(()))), page(&source)), (Ok(Err(())), 1));
        assert_eq!(permission(Err("down")), Err("down"));
    });
}

#[tokio::test]
async fn the_manual_api_has_the_same_rule() {
    isolated(async {
        let cache = Runtime::current().default_cache().clone();
        let load = async |key: &str, options, answer: Answer| {
            cache.get_or_insert_with(key, options, || async { answer }).await.unwrap().ok()
        };
        for (key, options, last) in
            [("usual", CacheOptions::new(), Some(1)), ("all", CacheOptions::new().cache_inner_errors(), None)]
        {
            assert_eq!(load(key, options.clone(), Err(String::new())).await, None);
            assert_eq!([load(key, options.clone(), Ok(1)).await, load(key, options, Ok(2)).await], [last; 2]);
        }
    })
    .await;
}

#[tokio::test]
async fn an_ok_that_postcard_cannot_encode_is_stored() {
    #[derive(Debug, Clone, serde::Serialize, serde::Deserialize)]
    struct Flat {
        #[serde(flatten)]
        rest: std::collections::BTreeMap<String, u8>,
    }

    let cache = hydracache::HydraCache::local().build();
    for _ in 0..2 {
        let load = || async { Ok::<_, String>(Flat { rest: [("a".to_owned(), 1)].into() }) };
        cache.get_or_insert_with("flat", hydracache::CacheOptions::new(), load).await.unwrap().unwrap();
    }
    assert_eq!(cache.stats().loads, 1);
}

/// An error without serde.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Opaque;

type Fetched<T> = Result<T, Opaque>;

/// Requires that a function with this return type stores its second value, and not its first. That has an
/// error in place of `$answer`.
macro_rules! assert_seen {
    ($(|$answer:ident| -> $type:ty { $value:expr })*) => {$({
        #[cached(skip(source))]
        #[allow(
            clippy::box_collection,
            clippy::type_complexity,
            clippy::unnecessary_box_returns,
            reason = "the test is about these types"
        )]
        fn call(source: &Source) -> $type {
            let $answer = source.request().map_err(|_| Default::default());
            $value
        }
        let source = Source::default();
        isolated_sync(|| {
            (0..3).for_each(|_| _ = call(&source));
            assert_eq!((source.0.load(SeqCst), call::stats().not_stored), (2, 0), stringify!($type));
        });
    })*};
}

#[test]
fn an_error_in_a_container_or_a_tuple_is_not_stored() {
    type Answers = (u8, Vec<(String, Answer)>);
    assert_seen! {
        |answer| -> Vec<Answer> { vec![Ok(1), answer, Ok(2)] }
        |answer| -> Result<(u8, Answer), ()> { Ok((1, answer)) }
        |answer| -> (Answer, Answer) { (Ok(1), answer) }
        |answer| -> HashMap<u8, Option<Answer>> { [(1, None), (2, Some(answer))].into() }
        |answer| -> BTreeMap<Answer, u8> { [(answer, 1)].into() }
        |answer| -> Arc<Answer> { Arc::new(answer) }
        |answer| -> (Cow<'static, [Answer]>,) { (vec![answer].into(),) }
        |answer| -> [Answer; 2] { [Ok(1), answer] }
        |answer| -> Vec<Result<Vec<Answer>, ()>> { vec![Ok(vec![answer])] }
        |answer| -> Answers { (1, vec![(String::new(), answer)]) }
    }
}

#[test]
fn an_error_in_a_container_or_a_tuple_needs_no_serde() {
    type OfAll = Arc<[Option<Fetched<u8>>]>;
    type ApiResult<T> = Result<T, Opaque>;
    assert_seen! {
        |answer| -> Vec<Result<u8, Opaque>> { vec![Ok(1), answer] }
        |answer| -> OfAll { [None, Some(answer)].into() }
        |answer| -> Box<VecDeque<BTreeSet<Fetched<u8>>>> { Box::new([[answer].into()].into()) }
        |answer| -> Vec<(u8, Result<u8, Opaque>)> { vec![(1, Ok(1)), (2, answer)] }
        |answer| -> (Result<u8, Opaque>, u8, [ApiResult<u8>; 1]) { (Ok(1), 2, [answer]) }
        |answer| -> ApiResult<BTreeMap<u8, (ApiResult<u8>,)>> { Ok([(1, (answer,))].into()) }
        |answer| -> Result<Result<Vec<Result<u8, Opaque>>, Opaque>, ()> { Ok(Ok(vec![answer])) }
    }
}

#[tokio::test]
async fn an_async_bulk_function_stores_the_keys_whose_lists_have_no_error() {
    #[cached(bulk = ids)]
    async fn stocks(ids: &[u8]) -> Result<HashMap<u8, Vec<(u8, Result<u8, Opaque>)>>, ()> {
        Ok(ids.iter().map(|id| (*id, vec![(0, id.checked_sub(1).ok_or(Opaque))])).collect())
    }
    isolated(async {
        assert_eq!(stocks(&[0, 1]).await.unwrap().len(), 2);
        assert_eq!([&0, &1].map(stocks::peek), [None, Some(vec![(0, Ok(0))])]);
    })
    .await;
}

#[tokio::test]
async fn the_manual_api_looks_into_containers() {
    let cache = HydraCache::local().build();
    let is_stored = async |key: &str, options, answer: Answer| {
        let load = || async { (7_u8, HashMap::from([(1_u8, vec![Ok(1), answer])])) };
        cache.get_or_insert_with(key, options, load).await.unwrap();
        cache.contains_key(key).await
    };
    assert!(!is_stored("error", CacheOptions::new(), Err(String::new())).await);
    assert!(is_stored("value", CacheOptions::new(), Ok(2)).await);
    assert!(is_stored("wanted", CacheOptions::new().cache_inner_errors(), Err(String::new())).await);
}

#[test]
fn a_result_that_is_only_named_or_in_a_struct_is_stored() {
    #[derive(Clone, serde::Serialize, serde::Deserialize)]
    struct Job<T>(T);
    type Rule = Arc<dyn Fn(u8) -> Answer + Send + Sync>;

    #[cached]
    #[allow(clippy::type_complexity, reason = "the test is about this type")]
    fn rules() -> Vec<(Rule, fn() -> Answer, Result<u8, Opaque>)> {
        vec![(Arc::new(Ok), || Ok(1), Ok(1))]
    }
    #[cached]
    fn channel() -> (u8, std::sync::mpsc::Sender<Result<u8, Opaque>>) {
        (1, std::sync::mpsc::channel().0)
    }
    #[cached]
    fn jobs() -> Vec<(Job<Answer>, Answer)> {
        vec![(Job(Err(String::new())), Ok(1))]
    }
    #[cached(cache_inner_errors)]
    fn verdicts() -> Vec<Answer> {
        vec![Err(String::new())]
    }

    isolated_sync(|| {
        (0..2).for_each(|_| _ = (rules(), channel(), jobs(), verdicts()));
        let all = [rules::stats(), channel::stats(), jobs::stats(), verdicts::stats()];
        assert_eq!(all.map(|stats| stats.loads), [1; 4]);
    });
}

#[test]
fn a_result_that_nothing_can_see_is_reported_and_not_stored() {
    #[cached]
    fn behind_alias() -> (Fetched<u8>, u8) {
        (Ok(1), 1)
    }
    isolated_sync(|| {
        (0..2).for_each(|_| _ = behind_alias());
        assert_eq!(behind_alias::stats().loads, 2);
        assert!(Runtime::current().problems().concat().contains("Write each `Result`"));
    });
}

#[test]
fn an_alias_in_a_pair_and_a_struct_that_is_named_like_an_alias_need_no_serde() {
    #[derive(Clone)]
    struct PagedResult<T>(T);
    #[derive(Clone)]
    struct Refused;
    type Answer = Result<u8, Refused>;

    #[cached]
    fn pairs(fails: bool) -> Vec<(u8, Answer)> {
        vec![(1, Ok(1)), (2, if fails { Err(Refused) } else { Ok(2) })]
    }
    #[cached]
    fn search(fails: bool) -> Result<Result<PagedResult<u8>, Refused>, Refused> {
        Ok(if fails { Err(Refused) } else { Ok(PagedResult(1)) })
    }
    isolated_sync(|| {
        for fails in [false, false, true, true] {
            assert_eq!(pairs(fails)[1].1.is_err(), fails);
            assert_eq!(matches!(search(fails), Ok(Ok(PagedResult(1)))), !fails);
        }
        assert_eq!((pairs::stats().loads, search::stats().loads), (3, 3));
    });
}
