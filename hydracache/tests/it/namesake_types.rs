//! Type arguments that have one name, such as the closures of a function.

use std::marker::PhantomData;

#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;
use hydracache::{HydraCache, KeySegment, Runtime, cached, cached_impl};

use crate::support::{isolated_sync, runtime_over};
#[cfg(feature = "sharing")]
use crate::unshared_values::TIMEOUT;

trait Unit {
    const FACTOR: u32;
}

/// Calls a generic function with a new type. All of them in one function have the same name.
macro_rules! with_unit {
    ($factor:literal, |$unit:ident| $call:expr) => {{
        #[derive(KeySegment)]
        struct $unit;
        impl Unit for $unit {
            const FACTOR: u32 = $factor;
        }
        $call
    }};
}

#[cached(name = "namesakes.apply", skip(step))]
fn apply<F: Fn(u32) -> u32>(step: F, x: u32) -> u32 {
    step(x)
}

#[cached(skip(step))]
async fn apply_later<F: Fn(u32) -> u32>(step: &F, x: u32) -> u32 {
    step(x)
}

#[cached(name = "namesakes.convert")]
fn convert<U: Unit>(x: u32) -> u32 {
    x * U::FACTOR
}

#[cached]
fn factor(unit: impl Unit + KeySegment) -> u32 {
    fn of<U: Unit>(_: U) -> u32 {
        U::FACTOR
    }
    of(unit)
}

struct Ruler<U>(PhantomData<U>);

impl<U: Unit> Ruler<U> {
    #[cached(name = "namesakes.length", receiver = skip)]
    fn length(&self) -> u32 {
        U::FACTOR
    }
}

#[cached_impl(receiver = skip)]
impl<U: Unit> Ruler<U> {
    #[cached]
    fn width(&self) -> u32 {
        U::FACTOR
    }
}

#[hydracache::test]
async fn each_closure_has_its_own_entry() {
    // It asks often, so that thread-local caches answer too.
    for _ in 0..20 {
        assert_eq!([apply(|x| x + 1, 5), apply(|x| x * 2, 5)], [6, 10]);
        assert_eq!([apply_later(&|x| x + 1, 5).await, apply_later(&|x| x * 2, 5).await], [6, 10]);
    }
    assert_eq!((apply::stats().loads, apply_later::stats().loads), (2, 2));
}

#[test]
fn each_type_of_one_name_has_its_own_entry_wherever_the_key_has_a_type() {
    macro_rules! in_each_place {
        ($factor:literal) => {
            with_unit!($factor, |Scale| {
                let ruler = Ruler::<Scale>(PhantomData);
                [convert::<Scale>(1), factor(Scale), ruler.length(), ruler.width()]
            })
        };
    }
    isolated_sync(|| {
        let loads = || Runtime::current().default_cache().stats().loads;
        let round = || assert_eq!([in_each_place!(10), in_each_place!(100)], [[10; 4], [100; 4]]);
        round();
        round();
        let settled = loads();
        (0..20).for_each(|_| round());
        assert_eq!(loads(), settled);
    });
}

#[test]
fn an_invalidation_by_the_name_reaches_each_type() {
    fn key_of<F: Fn(u32) -> u32>(_: &F) -> String {
        apply::key::<F>(5).to_string()
    }
    let (next, double) = (|x| x + 1, |x| x * 2);
    let key = key_of(&next);
    let (name, mark) = key.split_once("%type(").unwrap();
    let (_, arguments) = mark.split_once(')').unwrap();
    assert!(name.ends_with("{{closure}}"), "{key}");
    isolated_sync(|| {
        let both = || [apply(next, 5), apply(double, 5)];
        both();
        Runtime::current().default_cache().invalidate_key([name, arguments].concat()).fire();
        assert_eq!((both(), apply::stats().loads), ([6, 10], 4));
    });
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn only_the_value_of_a_named_type_goes_to_a_second_tier() {
    // Its path has the `{{closure}}` of this async function.
    fn next(x: u32) -> u32 {
        x + 1
    }
    #[cached(skip(step))]
    async fn shared<F: Fn(u32) -> u32>(step: F) -> u32 {
        step(5)
    }
    let (tier, double) = (InMemoryTier::new(), |x| x * 2);
    for expected_loads in [2, 1] {
        let cache = HydraCache::local().tier(tier.clone()).build();
        let calls = async { ([shared(next).await, shared(double).await], shared::stats().loads) };
        assert_eq!(runtime_over(cache.clone()).scope(calls).await, ([6, 10], expected_loads));
        cache.drain(TIMEOUT).await.unwrap();
    }
}
