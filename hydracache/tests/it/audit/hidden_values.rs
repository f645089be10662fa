//! A failing test shows the path of a field that may be secret, but not its value.

use std::collections::HashMap;
use std::fmt;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use hydracache::audit::Audit;
use hydracache::{HydraCache, cached, cached_impl};
use serde::{Deserialize, Serialize};

use super::production::audited;
use super::{Source, forgotten};

#[derive(Clone, Debug, PartialEq, Serialize)]
struct User {
    #[serde(skip_serializing)]
    password_hash: String,
}

fn hash(source: &Source) -> String {
    format!("SECRET{}", source.read())
}

fn message<T>(read: impl Fn(&Source) -> T) -> String {
    audited(Audit::test()).0.sync_scope(|| forgotten(read)).unwrap()
}

#[test]
fn a_skipped_field_and_a_memory_only_value_are_not_shown() {
    #[cached(skip(source), tags = ["hidden"])]
    fn users(source: &Source) -> Vec<User> {
        vec![User { password_hash: hash(source) }]
    }
    #[cached(skip(source), tags = ["hidden"], memory_only)]
    fn sessions(source: &Source) -> HashMap<String, String> {
        HashMap::from([("SECRET".to_owned(), hash(source))])
    }
    for (message, path) in [(message(users), "value[0].password_hash"), (message(sessions), "value[..]")] {
        assert!(message.contains(&format!("{path}: not shown")) && !message.contains("SECRET"), "{message}");
    }
}

#[test]
fn other_values_are_shown_even_if_the_entry_was_accepted_before() {
    #[derive(Clone, Debug, PartialEq)]
    struct Post {
        views: u64,
    }
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Row {
        views: u64,
    }
    #[cached(skip(source), ttl = "1h")]
    fn post(source: &Source) -> Post {
        Post { views: source.read() }
    }
    #[cached(skip(source), ttl = "1h")]
    fn row(source: &Source) -> Row {
        Row { views: source.read() }
    }
    let reads: [fn(&Source); 2] = [|source| _ = post(source), |source| _ = row(source)];
    for read in reads {
        let (runtime, clock) = audited(Audit::test().max_age(Duration::from_secs(5)));
        let source = Source::default();
        let failure = runtime.sync_scope(|| {
            read(&source);
            source.write();
            (0..3).for_each(|_| read(&source));
            clock.advance(Duration::from_secs(9));
            std::panic::catch_unwind(|| read(&source)).unwrap_err().downcast::<String>().unwrap()
        });
        assert!(failure.contains("value.views: cached 0, source 1"), "{failure}");
    }
}

#[test]
fn a_value_that_may_be_stale_is_not_printed_for_each_hit() {
    static PRINTS: AtomicU64 = AtomicU64::new(0);
    #[derive(Clone, PartialEq)]
    struct Large(u64);
    impl fmt::Debug for Large {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            PRINTS.fetch_add(1, SeqCst);
            f.debug_tuple("Large").field(&self.0).finish()
        }
    }
    #[cached(skip(source), ttl = "1h")]
    fn large(source: &Source) -> Large {
        Large(source.read())
    }
    let source = Source::default();
    audited(Audit::test()).0.sync_scope(|| {
        large(&source);
        source.write();
        (0..3).for_each(|_| _ = large(&source));
        let before = PRINTS.load(SeqCst);
        (0..20).for_each(|_| _ = large(&source));
        assert_eq!(PRINTS.load(SeqCst), before);
    });
}

#[test]
fn the_suggested_target_has_self_if_it_needs_the_instance() {
    struct Client {
        cache: HydraCache,
    }
    #[cached_impl(cache = self.cache, receiver = skip)]
    impl Client {
        #[cached(skip(source), tags = ["hidden"])]
        fn get(&self, source: &Source, id: u64) -> u64 {
            source.read()
        }
    }
    let client = Client { cache: HydraCache::local().audit(Audit::test()).build() };
    let message = message(|source| client.get(source, 1));
    assert!(message.contains("`#[invalidates(Client::get(self, id))]`"), "{message}");
}
