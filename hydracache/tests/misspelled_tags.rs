//! Reads whose tag is one letter away from that of a write. Exactly those with `wrong` in their names are
//! reported.
//!
//! Any write of a program may be the one that invalidates a tag, so this is a program of its own.

#![allow(clippy::unwrap_used, reason = "a test may unwrap")]
#![allow(dead_code, reason = "the check reads the attributes")]

use hydracache::Tag;
use hydracache::prelude::*;

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "member", collection = "members")]
struct Member(#[hydracache(id)] u64);

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "role")]
struct Role(#[hydracache(id)] u64);

#[invalidates(tags = ["bans_of:{user}", "member:{user}", "member:{user}:friends", "settings", "rule:{user}"])]
fn ban(user: u64) {}

#[invalidates(tags = ["roles_of:{user}", "votes_of:{user}", "shard1", "lang:en", "likes:*"])]
fn promote(user: u64) {}

/// A computed tag could be any, but that must not hide every misspelled one.
#[invalidates(tags = [Tag::entity("notes_of", user), format!("voles_of:{user}"), tag])]
fn annotate(user: u64, tag: &str) {}

#[cached(tags = ["bans_of:{id}", "member:{id}:friends", "settings", "rule:{id}", "likes:{id}:total"])]
fn as_written(id: u64) {}

#[cached(tags = ["roles_of:{id}", "votes_of:{id}", "shard1", "lang:en"])]
fn also_as_written(id: u64) {}

#[cached(tags = ["notes_of:{id}", "voles_of:{id}"])]
fn of_computed_write(id: u64) {}

#[cached(tags = ["rules_of:{id}"])]
fn of_another_program(id: u64) {}

#[cached(tags = ["role:{id}", "members"])]
fn of_a_derive(id: u64) {}

#[cached(tags = ["shard2", "lang:es", "band_on:{id}", "ban_of", "setting:{id}"])]
fn not_alike(id: u64) {}

#[cached(tags = ["ban_of:{id}"])]
fn wrong_missing_letter(id: u64) {}

#[cached(tags = ["member:{id}:freinds"])]
fn wrong_order_after_id(id: u64) {}

#[cached(tags = ["bans_off:7"])]
fn wrong_with_fixed_id() {}

#[cached(tags = ["like:{id}:total"])]
fn wrong_prefix(id: u64) {}

#[cached(tags = ["bans-of:*"])]
fn wrong_any_row() {}

#[cached(tags = ["mambers"])]
fn wrong_collection() {}

#[cached(only = ["pans_of:{id}"])]
fn wrong_promise(id: u64) {}

#[cached(tags = |user| ["bons_of:{user}"])]
fn wrong_closure() -> u64 {
    0
}

mod themes {
    hydracache::cached_defaults!(tags = ["setings"]);

    #[hydracache::cached]
    fn wrong_default() {}
}

#[test]
fn a_tag_that_is_one_letter_away_from_a_written_one_is_reported() {
    let builder = Runtime::builder().cache(HydraCache::local()).expect_tag("rules_of:{user}");
    let problems = builder.install().unwrap().problems();
    let expected = [
        ("wrong_missing_letter", "bans_of:{id}"),
        ("wrong_order_after_id", "member:{id}:friends"),
        ("wrong_with_fixed_id", "bans_of:7"),
        ("wrong_prefix", "likes:{id}:total"),
        ("wrong_any_row", "bans_of:*"),
        ("wrong_collection", "members"),
        ("wrong_promise", "bans_of:{id}"),
        ("wrong_closure", "bans_of:{user}"),
        ("wrong_default", "settings"),
    ];
    for (function, meant) in expected {
        let advice = format!("did you mean `{meant}`?");
        let is_reported = problems.iter().any(|one| one.contains(function) && one.contains(&advice));
        assert!(is_reported, "{function}: {problems:#?}");
    }
    assert_eq!(problems.len(), expected.len(), "{problems:#?}");
}
