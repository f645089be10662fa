//! Which functions the audit expects a write to invalidate, and which tags it suggests.

use super::*;

mod accounts {
    #[hydracache::cached(key = "{id}", ttl = "1h")]
    pub(super) fn get(source: &super::Source, id: u64) -> u64 {
        source.read()
    }
}

#[cached(key = "{id}", ttl = "1h")]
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
async fn the_target_of_a_write_must_not_be_stale_although_a_nearer_function_has_its_name() {
    charge(1);
    assert!(forgotten(|source| accounts::get(source, 1)).unwrap().contains("accounts::get"));
}

#[hydracache::test(audit(grace = "0s"))]
async fn only_the_likeliest_tags_are_suggested() {
    #[cached(key = "{last}", tags = |_| (35..100).map(|id| format!("line:{id}")))]
    fn lines(source: &Source, last: u64) -> u64 {
        source.read()
    }

    let message = forgotten(|source| lines(source, 99)).unwrap();
    assert!(message.contains("cure: let the write invalidate the tag `line:99` or "), "{message}");
    assert_eq!(message.matches("`line:").count(), 5, "{message}");
    assert!(message.contains("(60 more)"), "{message}");
}
