//! A value needs only `Clone`.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering::SeqCst};
use std::time::Duration;

#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, cached, cached_impl, invalidates};

use crate::support::{isolated_sync, runtime_over, warnings};

#[derive(Clone, Debug, PartialEq)]
struct Plain(u8);

#[cached]
fn plain(id: u8) -> std::io::Result<Plain> {
    if id == 0 { Err(std::io::Error::other("down")) } else { Ok(Plain(id)) }
}

#[cached]
fn text(id: usize) -> Option<&'static str> {
    ["a", "b"].get(id).copied()
}

#[cached]
fn closure(id: u8) -> Arc<dyn Fn() -> u8 + Send + Sync> {
    Arc::new(move || id)
}

#[cached]
fn generic<T: Clone + Default + Send + Sync + 'static>() -> T {
    T::default()
}

#[cached(bulk = ids)]
fn many(ids: &[u8]) -> HashMap<u8, Plain> {
    ids.iter().map(|id| (*id, Plain(*id))).collect()
}

#[cached_impl]
impl Plain {
    #[cached(receiver = self.0)]
    fn next(&self) -> Self {
        Self(self.0 + 1)
    }
}

#[test]
fn each_kind_of_function_hits_without_serde() {
    let runtime = runtime_over(HydraCache::local().build());
    for _ in 0..3 {
        runtime.sync_scope(|| {
            assert_eq!(
                (plain(1).unwrap(), text(1), closure(3)(), generic::<u8>()),
                (Plain(1), Some("b"), 3, 0)
            );
            assert_eq!((many(&[4])[&4].0, Plain(1).next()), (4, Plain(2)));
        });
    }
    assert_eq!((runtime.default_cache().stats().hits, runtime.problems()), (12, vec![]));
    assert!(plain::SITE.is_memory_only() && text::SITE.is_memory_only() && !idle::SITE.is_memory_only());
}

#[cfg(feature = "sharing")]
#[test]
fn with_a_tier_there_is_one_warning() {
    let runtime = runtime_over(
        HydraCache::local().tier(InMemoryTier::new()).tier_timeout(Duration::from_secs(60)).build(),
    );
    let logged = warnings(|| runtime.sync_scope(|| (1..4).for_each(|id| drop(plain(id)))));
    assert!(
        matches!(&logged[..], [one] if one.contains("Plain`") && one.contains("`memory_only`")),
        "{logged:?}"
    );
}

#[cached(skip(source))]
fn forgotten(source: &AtomicU8) -> Plain {
    Plain(source.load(SeqCst))
}

#[cfg(feature = "audit")]
#[hydracache::test(audit)]
#[should_panic(expected = "plain_values::forgotten")]
async fn the_audit_compares_them_by_partial_eq() {
    let source = AtomicU8::new(1);
    forgotten(&source);
    source.store(2, SeqCst);
    forgotten(&source);
}

#[cached(idle = Duration::from_secs(seconds))]
fn idle(seconds: u64) -> u64 {
    seconds
}

#[test]
fn idle_takes_an_expression() {
    let clock = ManualClock::new();
    runtime_over(HydraCache::local().clock(clock.clone()).build()).sync_scope(|| {
        assert_eq!([5, 50].map(idle), [5, 50]);
        clock.advance(Duration::from_secs(6));
        assert_eq!([5, 50].map(idle::peek), [None, Some(50)]);
    });
}

#[allow(unreachable_pub, reason = "people write it so")]
mod private {
    #[derive(Clone)]
    pub(crate) struct Row(pub u8);

    #[hydracache::cached]
    pub fn row(id: u8) -> Row {
        Row(id)
    }
}

#[invalidates(private::row(id), all(private::row))]
fn write(id: u8) {}

#[test]
fn a_public_function_returns_a_type_of_its_crate() {
    isolated_sync(|| {
        assert_eq!((private::row(1).0, private::row::peek(1).unwrap().0), (1, 1));
        write(1);
        assert!(private::row::peek(1).is_none());
    });
}

#[cached]
fn cow() -> std::borrow::Cow<'static, str> {
    "a".into()
}

#[test]
fn a_static_cow_has_serde() {
    assert!(!cow::SITE.is_memory_only());
}

#[cached]
async fn with_lifetimes() -> Result<Arc<dyn Fn() -> u8 + Send + Sync>, &'static str> {
    Ok(Arc::new(|| 7))
}

#[hydracache::test]
async fn a_call_with_lifetimes_in_its_types_can_be_spawned() {
    assert_eq!(tokio::spawn(async { with_lifetimes().await.unwrap()() }).await.unwrap(), 7);
}
