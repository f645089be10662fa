//! Follows the advice of the page about two releases. This program is a third release of `shop/`.

use hydracache::cached;
use serde::{Deserialize, Serialize};
use test_fixtures::cures::{Cures, assert_cured, cures};

use crate::releases::{run, tasks};
use crate::support::{Shared, on, on_both};

/// What the page of a new process says after this call.
async fn advice<T>(shared: &Shared, call: impl Future<Output = T>) -> Cures {
    let process = shared.keeping_process();
    on(&process, call).await;
    cures(&process).await
}

#[cached(name = "changed", skip(source))]
fn without_version(source: u64) -> u64 {
    source.max(3)
}

#[cached(name = "stated", skip(source), version = 1)]
fn with_the_same_version(source: u64) -> u64 {
    source.max(3)
}

#[cached(name = "rate", skip(source), version = 3)]
fn with_another_version(source: u64) -> u64 {
    source.max(3)
}

#[test]
fn two_bodies_that_replace_each_others_values_are_cured() {
    on_both(async |shared| {
        let around_a_run_of_release_1 = async |call: fn(u64) -> u64| {
            on(&shared.keeping_process(), async { call(10) }).await;
            run(&shared, 1, 20);
            advice(&shared, async { call(30) }).await
        };
        let before = around_a_run_of_release_1(without_version).await;
        for cured in [with_the_same_version, with_another_version] {
            assert_cured(
                "two_bodies",
                "state a `version`",
                [&before, &around_a_run_of_release_1(cured).await],
            );
        }
    });
}

/// It is unsigned in release 1.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct Answer(i64);

#[cached(name = "moved", skip(source))]
fn with_another_type(source: i64) -> Vec<Answer> {
    vec![Answer(source)]
}

#[cached(name = "moved", skip(source), version = 2)]
fn with_a_raised_version(source: i64) -> Vec<Answer> {
    vec![Answer(source)]
}

#[test]
fn a_value_that_cannot_be_decoded_is_cured() {
    on_both(async |shared| {
        tasks(&shared, 1, 11, "moved");
        let after = advice(&shared, async { with_a_raised_version(33) }).await;
        assert_eq!(tasks(&shared, 1, 21, "moved"), [11], "each release keeps its own value");
        let before = advice(&shared, async { with_another_type(33) }).await;
        assert_cured("not_decoded", "Raise the `version`", [&before, &after]);
    });
}
