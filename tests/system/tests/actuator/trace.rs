//! The log at the level TRACE.

use std::io::Read as _;
use std::io::Seek as _;
use std::sync::Arc;
use std::time::Duration;

use hydracache::{CacheOptions, cached, invalidates};
use tracing::{Dispatch, Level};

use super::client::Shelf;

#[cached(name = "trace.settings", tags = ["settings:{id}"], ttl = "5m")]
fn settings(id: u64) -> u64 {
    id
}

#[invalidates(tags = ["settings:{id}"])]
fn save(id: u64) {}

const ARGUMENT: u64 = 987_654_321;

/// The lines of hits, misses and invalidations that `work` logs on this thread.
fn lines_of(work: impl FnOnce()) -> Vec<String> {
    let file = Arc::new(tempfile::tempfile().unwrap());
    let log = tracing_subscriber::fmt().with_max_level(Level::TRACE).with_ansi(false);
    // With only one subscriber, a thread that has none may disable a log statement for all threads.
    let _second = Dispatch::new(tracing::subscriber::NoSubscriber::new());
    tracing::subscriber::with_default(log.with_writer(Arc::clone(&file)).finish(), work);
    let mut text = String::new();
    (&*file).rewind().unwrap();
    (&*file).read_to_string(&mut text).unwrap();
    text.lines().filter_map(|line| Some(line.split_once("reports::trace: ")?.1.to_owned())).collect()
}

#[tokio::test]
async fn each_hit_miss_and_invalidation_has_a_line_without_arguments() {
    let shelf = Shelf::new(10);
    let test = async |_| {
        let lines = lines_of(|| {
            // Without the log, most of these hits would end in the thread-local cache.
            (0..101).for_each(|_| _ = settings(ARGUMENT));
            save(ARGUMENT);
            settings(ARGUMENT);
            shelf.wait(Duration::from_mins(6));
            settings(ARGUMENT);
            settings::invalidate(ARGUMENT).fire();
            let cache = shelf.runtime.default_cache();
            cache.put(format!("{ARGUMENT}:a"), 1_u8, CacheOptions::new()).fire();
            cache.invalidate_prefix(ARGUMENT.to_string()).fire();
        });
        let mut expected = vec![("miss", "absent")];
        expected.extend([("hit", "fresh"); 100]);
        expected.extend([("invalidation", "tag"), ("miss", "invalidated"), ("miss", "expired")]);
        expected.extend([("invalidation", "key"), ("invalidation", "prefix")]);
        assert_eq!(lines.len(), expected.len(), "{lines:#?}");
        let entry = lines[0].split(' ').find(|field| field.starts_with("entry=")).unwrap();
        for (line, (what, reason)) in lines.iter().zip(expected) {
            assert!(line.starts_with(what) && line.contains(&format!("reason=\"{reason}\"")), "{line}");
            let is_of_key = !["tag", "prefix"].contains(&reason);
            assert_eq!(line.contains("trace.settings") && line.contains(entry), is_of_key, "{line}");
            assert!(!line.contains(&ARGUMENT.to_string()), "{line}");
        }
        assert!(lines[101].contains(file!()), "the place of the write: {}", lines[101]);
    };
    shelf.with(test).await;
}
