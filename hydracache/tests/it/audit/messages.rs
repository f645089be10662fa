//! What the audit says about values that it compares with `==`, and about those that it lets pass.

use std::fmt;

use hydracache::audit::{Audit, AuditCoverage};
use hydracache::cached;

use super::production::audited;
use super::{Source, forgotten};

#[derive(Clone, Debug, PartialEq)]
struct Post {
    id: u64,
    views: u64,
}

fn message_of<T>(read: impl Fn(&Source) -> T) -> String {
    audited(Audit::test()).0.sync_scope(|| forgotten(read)).unwrap()
}

#[test]
fn debug_shows_which_fields_differ() {
    #[allow(clippy::unnecessary_wraps, reason = "the message has the path through the `Option`")]
    #[cached(skip(source))]
    fn post(source: &Source) -> Option<Post> {
        Some(Post { id: 1, views: source.read() })
    }
    #[cached(skip(source), bulk = ids)]
    fn posts(source: &Source, ids: &[u64]) -> std::collections::HashMap<u64, Post> {
        ids.iter().map(|&id| (id, Post { id, views: source.read() })).collect()
    }

    for message in [message_of(post), message_of(|source| posts(source, &[1]))] {
        assert!(
            message.contains("what differs:\n    value.views: cached 0, source 1\n  writes"),
            "{message}"
        );
    }
}

#[test]
fn another_order_is_reported_first() {
    fn posts(ids: [u64; 2]) -> Vec<Post> {
        ids.map(|id| Post { id, views: 0 }).to_vec()
    }
    #[cached(skip(source))]
    fn reordered(source: &Source) -> Vec<Post> {
        posts(if source.read() == 0 { [1, 2] } else { [2, 1] })
    }
    #[cached(skip(source))]
    fn also_changed(source: &Source) -> Vec<Post> {
        posts(if source.read() == 0 { [1, 2] } else { [3, 1] })
    }

    let message = message_of(reordered);
    let difference = "what differs:\n    only the order of a list\n    value[0].id: cached 1, source 2";
    assert!(message.contains(difference), "{message}");
    assert!(message.contains("cure: if the source has not changed, sort the list"), "{message}");
    assert!(!message_of(also_changed).contains("the list"));
}

#[test]
fn a_difference_that_debug_does_not_show_still_fails() {
    #[derive(Clone, PartialEq)]
    struct Secret(u64);

    impl fmt::Debug for Secret {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("secret")
        }
    }
    #[derive(Clone, PartialEq)]
    struct Touchy(u64);

    impl fmt::Debug for Touchy {
        fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
            panic!("never printed")
        }
    }
    #[cached(skip(source))]
    fn secret(source: &Source) -> Secret {
        Secret(source.read())
    }
    #[cached(skip(source))]
    fn touchy(source: &Source) -> Touchy {
        Touchy(source.read())
    }

    for message in [message_of(secret), message_of(touchy)] {
        assert!(message.contains("the two values are not equal"), "{message}");
    }
}

#[test]
fn the_summary_counts_each_value_that_passes_with_only_a_ttl() {
    #[cached(skip(source), ttl = "1h")]
    fn untagged(source: &Source, _id: u64) -> u64 {
        source.read()
    }
    #[cached(skip(source), ttl = "1h")]
    fn with_allowed_age(source: &Source) -> u64 {
        source.read()
    }

    // The summary covers the whole process, so the count needs one without other tests.
    if std::env::var("HYDRACACHE_TEST_ALONE").is_err() {
        let mut alone = test_tools::child::this_program();
        let output = alone.arg("passes_with_only_a_ttl").env("HYDRACACHE_TEST_ALONE", "1").output().unwrap();
        let printed = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{output:?}");
        assert!(printed.contains(" writes ran; 2 outdated values passed\n"), "{printed}");
        let line = printed.lines().find(|line| line.contains("max_age = \"0s\"")).unwrap();
        assert!(line.ends_with("::messages::untagged") && !line.contains("with_allowed_age"), "{line}");
        return;
    }
    let allowed = Audit::test().max_age(std::time::Duration::from_hours(1));
    assert_eq!(audited(allowed).0.sync_scope(|| forgotten(with_allowed_age)), None);
    assert!(!AuditCoverage::of_this_process().to_string().contains("passed"));
    let read = |source: &Source| [1, 2, 1].map(|id| untagged(source, id));
    assert_eq!(audited(Audit::test()).0.sync_scope(|| forgotten(read)), None);
}
