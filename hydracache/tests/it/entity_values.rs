//! The entry of a function has the tags of the entities in its value.

use std::collections::{BTreeMap, BinaryHeap, HashMap};
use std::sync::Arc;

use hydracache::prelude::*;
use serde::{Deserialize, Serialize};

use crate::support::isolated_sync;

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "member", collection = "members", tags = ["club:{club}"])]
struct Member {
    #[hydracache(id)]
    id: u64,
    club: u8,
}

fn rows(count: u64) -> Vec<Member> {
    (0..count).map(|id| Member { id, club: 3 }).collect()
}

#[cached]
fn one(id: usize) -> Result<Option<Member>, String> {
    if id == 99 { Err("down".into()) } else { Ok(rows(2).get(id).cloned()) }
}

#[cached(tags = ["member:{id}"])]
fn stated(id: usize) -> Option<Box<Member>> {
    rows(2).get(id).cloned().map(Box::new)
}

#[cached]
fn list(count: u64) -> Arc<[Member]> {
    rows(count).into()
}

#[cached(tags = |clubs| ["first:{count}:{clubs.len()}"])]
fn by_club(count: u64) -> BTreeMap<u8, Vec<Member>> {
    BTreeMap::from([(3, rows(count))])
}

#[cached(bulk = ids, none = "cache")]
fn many(ids: &[u64]) -> HashMap<u64, Member> {
    rows(2).into_iter().filter(|row| ids.contains(&row.id)).map(|row| (row.id, row)).collect()
}

#[cached]
fn generic(count: impl Into<u64> + KeySegment) -> Vec<Member> {
    rows(count.into())
}

#[derive(Clone)]
struct Page<T> {
    items: Vec<T>,
}

#[cached(tags = |page| hydracache::entity_tags(&page.items))]
fn page(count: u64) -> Page<Member> {
    Page { items: rows(count) }
}

#[cached]
fn with_gap() -> std::borrow::Cow<'static, [Option<Member>]> {
    vec![rows(1).pop(), None].into()
}

#[cached(tags = ["members"])]
fn by_email() -> Option<Member> {
    None
}

#[cached(tags = |page| page.items.iter().flat_map(hydracache::entity_tags).chain(["members".into()]))]
fn any_container(count: u64) -> Page<Member> {
    Page { items: rows(count) }
}

#[cached(when = false)]
fn bypassed() -> Vec<Member> {
    rows(2)
}

#[cached]
fn outer(bypasses: bool) -> usize {
    if bypasses { bypassed().len() } else { list(5_000).len() }
}

#[cached]
fn survives_error() -> bool {
    one(99).is_err()
}

#[cache_put(list(count))]
fn save(count: u64) -> Arc<[Member]> {
    rows(count).into()
}

fn invalidate(tag: &str) {
    Runtime::current().default_cache().invalidate_tag(tag).fire();
}

/// The call hits until one of `ending` is invalidated.
#[track_caller]
fn assert_tags<T>(call: fn() -> T, ending: &[&str], harmless: &[&str]) {
    let is_miss = || {
        let misses = || Runtime::current().default_cache().stats().misses;
        let before = misses();
        call();
        misses() > before
    };
    let ended = isolated_sync(|| {
        assert_eq!([is_miss(), is_miss()], [true, false]);
        let ends = |tag: &&str| {
            invalidate(tag);
            is_miss()
        };
        ending.iter().chain(harmless).copied().filter(ends).collect::<Vec<_>>()
    });
    assert_eq!(ended, ending);
}

#[test]
fn each_container_shows_its_entities() {
    let (own, others) = (&["member:1", "members", "club:3"], &["member:9000", "club:4"]);
    let of_any_row = &["member:1", "member:0", "members", "club:3", "club:4"];
    assert_tags(|| one(1), of_any_row, &["cart:1"]);
    assert_tags(|| stated(1), own, others);
    assert_tags(|| by_club(2), &["member:1", "member:9000", "first:2:1"], &["first:2:2"]);
    assert_tags(|| many(&[1]), of_any_row, &["cart:1"]);
    assert_tags(|| generic(2_u8), of_any_row, &["cart:1"]);
    assert_tags(|| outer(true), of_any_row, &["cart:1"]);
}

#[test]
fn rarer_containers_show_their_entities_too() {
    #[derive(PartialEq, Eq, PartialOrd, Ord, HydraCacheEntity)]
    #[hydracache(entity = "rank")]
    struct Rank(#[hydracache(id)] u8);

    let tags = hydracache::entity_tags(&Rank(1));
    assert_eq!(hydracache::entity_tags(&Box::new(vec![Rank(1)])), tags);
    assert_eq!(hydracache::entity_tags(&[Rank(1)].as_slice()), tags);
    assert_eq!(hydracache::entity_tags(&BinaryHeap::from([Rank(1)])), tags);
}

#[test]
fn a_long_list_hits() {
    let (own, others) = (&["member:4999", "member:5000", "members", "club:4"], &["cart:1"]);
    assert_tags(|| list(5_000), own, others);
    assert_tags(|| page(5_000), own, others);
    assert_tags(|| outer(false), own, &["other"]);
    assert_tags(|| list(20_001), &["member:20000", "any other tag"], &[]);
}

#[test]
fn an_insert_ends_an_outcome_without_entities() {
    let (own, others) = (&["member:7", "members", "club:3", "db:shop:member:7"], &["cart:1", "membership"]);
    assert_tags(|| one(7), own, others);
    assert_tags(|| many(&[7]), own, others);
    assert_tags(survives_error, &["member:99"], &[]);
    assert_tags(|| list(0), own, others);
    assert_tags(|| stated(7), &["member:7", "members", "member:8", "club:3"], &["cart:1"]);
    assert_tags(with_gap, own, others);
    assert_tags(by_email, &["members", "member:7", "club:3"], &["cart:1"]);
    assert_tags(|| any_container(0), &["members"], &["other"]);
    assert_tags(|| page(0), own, others);
}

#[test]
fn no_tag_narrows_a_list() {
    #[cached(tags = ["members", "statutes"])]
    fn entitled(count: u64) -> Vec<Member> {
        rows(count)
    }
    #[cached(tags = ["members", "club:3"])]
    fn in_club() -> Vec<Member> {
        rows(2)
    }
    assert_tags(|| entitled(0), &["member:7", "statutes", "club:4"], &["cart:1"]);
    assert_tags(|| entitled(2), &["member:7", "statutes", "club:4"], &["cart:1"]);
    assert_tags(in_club, &["club:3", "members", "member:7", "club:4"], &["cart:1"]);
}

#[test]
fn entity_tags_cover_the_list_inside_an_entity() {
    use hydracache::entity_tags;

    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "choir", collection = "choirs")]
    struct Choir {
        #[hydracache(id)]
        id: u64,
        singers: Vec<Member>,
    }
    #[cached(tags = |choir| entity_tags(&choir.singers))]
    fn choir(singers: u64) -> Choir {
        Choir { id: 1, singers: rows(singers) }
    }
    #[cached(tags = |all| all.iter().flat_map(|choir| entity_tags(&choir.singers)).chain(entity_tags(all)))]
    fn choirs(count: usize) -> Vec<Choir> {
        vec![choir::uncached(2); count]
    }
    assert_tags(|| choir(0), &["member:7", "choir:1"], &["cart:1"]);
    assert_tags(|| choir(2), &["member:1", "member:7", "choir:1"], &["cart:1"]);
    assert_tags(|| choirs(0), &["choir:2"], &["cart:1"]);
    assert_tags(|| choirs(1), &["member:1", "member:7", "choir:2"], &["cart:1"]);
}

#[test]
fn a_row_ends_each_list_without_only() {
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "badge:gold")]
    struct WithoutCollection(#[hydracache(id)] u8, #[hydracache(tenant)] u8);
    #[cached]
    fn badges(count: u8) -> Vec<WithoutCollection> {
        (0..count).map(|id| WithoutCollection(id, 1)).collect()
    }
    #[cached(tags = ["members"])]
    fn of_collection(count: u64) -> Vec<Member> {
        rows(count)
    }
    #[cached(only = ["club:3"])]
    fn of_club(count: u64) -> Vec<Member> {
        rows(count)
    }
    #[cached(only = ["club:3"], tags = |page| hydracache::entity_tags(&page.items))]
    fn page_of_club() -> Page<Member> {
        Page { items: rows(2) }
    }
    let (new_row, club) = (&["member:7"], &["club:3"]);
    let (other_rows, cart) = (&["member:7", "club:4"], &["cart:1"]);
    assert_tags(|| list(2), other_rows, cart);
    assert_tags(|| outer(true), other_rows, cart);
    assert_tags(|| (of_collection(2), of_club(2)), other_rows, cart);
    assert_tags(|| any_container(0), other_rows, cart);
    assert_tags(|| any_container(2), other_rows, cart);
    assert_tags(|| of_collection(0), other_rows, cart);
    assert_tags(|| (of_club(0), of_club(2), page_of_club()), club, other_rows);
    assert_tags(|| badges(1), &["badge%3Agold:7"], &["tenant:2", "member:7"]);
    assert_tags(|| badges(0), &["badge%3Agold:7", "tenant:2"], new_row);
}

#[test]
fn an_absence_can_be_put() {
    isolated_sync(|| {
        one::put(7, None).fire();
        list(1);
        save(0);
        invalidate("cart:1");
        assert!(one::peek(7).is_some() && list::peek(0).is_some());
        invalidate("member:7");
        assert!(one::peek(7).is_none() && list::peek(0).is_none());
    });
}

#[test]
fn a_write_reads_back_the_lists_that_its_row_could_enter() {
    #[invalidates(tags = ["member:{result}"], new_row)]
    fn insert() -> u8 {
        drop((list(0), list(2)));
        7
    }
    isolated_sync(|| {
        drop((list(0), list(2)));
        insert();
        assert_eq!(list::stats().loads, 4);
    });
}

#[test]
fn a_value_that_a_write_stores_has_the_tags() {
    isolated_sync(|| {
        list(2);
        save(5_000);
        list::put(1, rows(5_000).into()).fire();
        assert!(list::peek(5_000).is_some() && list::peek(1).is_some());
        invalidate("member:4999");
        assert!(list::peek(5_000).is_none() && list::peek(1).is_none());
    });
}

#[cfg(feature = "sharing")]
#[test]
fn a_gap_in_a_change_feed_clears_these_functions() {
    let cleared = format!("{:?}", hydracache_runtime::db_support::functions_with_tags().collect::<Vec<_>>());
    for site in [one::SITE, generic::SITE] {
        assert!(cleared.contains(site.prefix().trim_end_matches(':')), "{site}");
    }
}
