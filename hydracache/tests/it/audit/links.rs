//! Which functions the audit expects a write to invalidate, and which tags it suggests.

use super::*;

mod accounts {
    #[hydracache::cached(key = "{id}", ttl = "1h", skip(source))]
    pub(super) fn get(source: &super::Source, id: u64) -> u64 {
        source.read()
    }
}

#[cached(key = "{id}", ttl = "1h", skip(source))]
fn get(source: &Source, id: u64) -> u64 {
    source.read()
}

#[invalidates(accounts::get(id))]
fn charge(id: u64) {}

#[hydracache::test(audit(grace = "0s"))]
async fn a_function_may_rely_on_its_ttl_although_a_write_lists_another_of_its_name() {
    charge(1);
    assert_eq!(forgotten(|source| get(source, 1)), None);
}

#[hydracache::test(audit(grace = "0s"))]
#[should_panic(expected = "links::accounts::get` (")]
async fn the_target_of_a_write_must_not_be_stale_although_a_nearer_function_has_its_name() {
    charge(1);
    forgotten(|source| accounts::get(source, 1));
}

#[hydracache::test(audit(grace = "0s"))]
#[should_panic(
    expected = "invalidate the tag `line:99` or `line:35` or `line:36` or `line:37` or `line:38` or \
                           another of its tags (60 more)"
)]
async fn only_the_likeliest_tags_are_suggested() {
    #[cached(key = "{last}", tags = |_| (35..100).map(|id| format!("line:{id}")), skip(source))]
    fn lines(source: &Source, last: u64) -> u64 {
        source.read()
    }

    forgotten(|source| lines(source, 99));
}
