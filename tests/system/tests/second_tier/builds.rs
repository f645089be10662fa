//! A stored value belongs to the build that has computed it. The last digit of a value tells that build.

use std::sync::atomic::Ordering::SeqCst;

use hydracache::cached;

use crate::releases::run_as;
use crate::support::{Shared, load, on, on_both};

fn task(shared: &Shared, release: u8, source: u64, task: &str) -> String {
    run_as(shared, release, source, Some(task), true)
}

/// A program with `keep_across_builds`, which writes the records of 0.1.34.
fn keeping(shared: &Shared, release: u8, source: u64) -> String {
    run_as(shared, release, source, Some("with_tax"), false)
}

#[test]
fn each_build_has_its_own_value_and_all_are_invalidated() {
    on_both(async |shared| {
        for (release, source, expected) in [(1, 10, "11"), (2, 20, "22"), (1, 30, "11"), (2, 40, "22")] {
            assert_eq!(task(&shared, release, source, "with_tax"), expected);
        }
        task(&shared, 2, 0, "invalidate_with_tax");
        assert_eq!([1, 2].map(|release| task(&shared, release, 50, "with_tax")), ["51", "52"]);
    });
}

#[test]
fn a_version_or_the_setting_shares_a_value_with_other_builds() {
    on_both(async |shared| {
        assert_eq!([task(&shared, 1, 10, "receipt"), task(&shared, 2, 20, "receipt")], ["11"; 2]);
        assert_eq!([keeping(&shared, 1, 30), keeping(&shared, 2, 40)], ["31"; 2]);
    });
}

#[test]
fn every_build_uses_the_value_of_a_put() {
    on_both(async |shared| {
        task(&shared, 2, 10, "with_tax");
        task(&shared, 1, 7, "put_with_tax");
        for (release, read) in [(2, "with_tax"), (1, "with_tax"), (2, "find_with_tax")] {
            assert_eq!(task(&shared, release, 20, read), "7");
        }
        assert_eq!(keeping(&shared, 1, 30), "7");
    });
}

#[test]
fn the_first_build_that_reads_a_record_without_a_build_makes_it_its_own() {
    for first_read in ["with_tax", "find_with_tax"] {
        on_both(async |shared| {
            assert_eq!(keeping(&shared, 1, 10), "11");
            assert_eq!([task(&shared, 2, 20, first_read), task(&shared, 2, 30, "with_tax")], ["11"; 2]);
            assert_eq!(task(&shared, 1, 40, "with_tax"), "41");
            task(&shared, 1, 0, "invalidate_with_tax");
            assert_eq!(task(&shared, 2, 50, "with_tax"), "52");
        });
    }
}

#[cached(ttl = "60s", stale_on_error = "1h", stale_if = |_| false)]
async fn permit() -> Result<u64, &'static str> {
    load()
}

#[test]
fn an_adopted_value_keeps_its_age() {
    on_both(async |shared| {
        on(&shared.keeping_process(), permit()).await.unwrap();
        shared.set(2);
        shared.advance(40);
        assert_eq!(shared.run(permit()).await, Ok(1));
        shared.advance(30);
        assert_eq!(shared.run(permit()).await, Ok(2));
    });
}

#[test]
fn a_load_removes_the_put_that_it_has_outdated() {
    on_both(async |shared| {
        shared.run(async { permit::put(7).await }).await.unwrap();
        shared.advance(70);
        assert_eq!(shared.run(permit()).await, Ok(1));
        // The load lock is `c:v:..`. It is released in the background, and `drain` does not wait for
        // that.
        let is_stored = |(name, _): &(String, String)| name.contains(":default:v:");
        if let [url, prefix] = &shared.place[..] {
            assert_eq!(crate::support::in_redis(url, prefix).into_iter().filter(is_stored).count(), 1);
        }
    });
}

#[cached(name = "quota", ttl = "1h", stale_on_error = "1h")]
async fn quota() -> Result<u64, &'static str> {
    load()
}

#[test]
fn expire_keeps_the_stale_value_of_each_build() {
    on_both(async |shared| {
        assert_eq!(shared.run(quota()).await, Ok(1));
        shared.set(2);
        assert_eq!(on(&shared.keeping_process(), quota()).await, Ok(2));
        // This program has another build, and neither of the two values.
        task(&shared, 1, 0, "expire_quota");
        shared.set(0);
        assert_eq!(shared.run(quota()).await, Ok(1));
        assert_eq!(on(&shared.keeping_process(), quota()).await, Ok(2));
        shared.set(3);
        assert_eq!(shared.run(quota()).await, Ok(3));
    });
}

#[test]
fn a_record_that_cannot_be_adopted_stays_where_it_is() {
    on_both(async |shared| {
        on(&shared.keeping_process(), permit()).await.unwrap();
        shared.set(2);
        shared.control.refuses_values.store(true, SeqCst);
        assert_eq!(shared.run(permit()).await, Ok(2));
        shared.control.refuses_values.store(false, SeqCst);
        assert_eq!(shared.run(permit()).await, Ok(1));
    });
}
