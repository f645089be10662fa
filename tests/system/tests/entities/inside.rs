//! Entities inside entities.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use hydracache::key::TagSet;
use hydracache::prelude::*;
use hydracache::{CacheEntity, entity_tags};
use hydracache_db::DbCache;
use serde::{Deserialize, Serialize};

#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "author", collection = "authors", tags = ["agency:{agency}"])]
struct Author {
    #[hydracache(id)]
    id: u64,
    agency: u64,
}

const fn author(id: u64) -> Author {
    Author { id, agency: 1 }
}

#[derive(Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "novel", collection = "novels")]
struct Novel {
    #[hydracache(id)]
    id: u64,
    author: Author,
}

const fn novel(id: u64) -> Novel {
    Novel { id, author: author(1) }
}

#[derive(Clone)]
struct ByHand;

impl CacheEntity for ByHand {
    type Id = u64;
    const ENTITY: &'static str = "author";

    fn cache_id(&self) -> Option<&u64> {
        Some(&8)
    }
}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "credit", id = u8)]
enum Credit<'a, T: CacheEntity, U> {
    Anonymous,
    Named { by: &'a [Author] },
    Generic(T, U),
}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "anthology")]
#[allow(clippy::box_collection, reason = "any nesting must work")]
struct Anthology {
    #[hydracache(id)]
    id: u64,
    first: Novel,
    editor: Box<Option<Arc<Author>>>,
    readers: BTreeMap<u8, Vec<Author>>,
    judges: Box<HashSet<Author>>,
    credits: [Credit<'static, Author, bool>; 3],
    by_hand: Option<ByHand>,
}

#[cached(only = [])]
fn anthology() -> Anthology {
    static NAMED: [Author; 1] = [author(5)];
    Anthology {
        id: 1,
        first: novel(1),
        editor: Box::new(Some(Arc::new(author(2)))),
        readers: [(0, vec![author(3)])].into(),
        judges: Box::new([author(4)].into()),
        credits: [Credit::Anonymous, Credit::Named { by: &NAMED }, Credit::Generic(author(6), true)],
        by_hand: Some(ByHand),
    }
}

pub(crate) fn cache() -> HydraCache {
    Runtime::current().default_cache().clone()
}

/// Whether the tag makes `read` load again.
pub(crate) fn ends(tag: &str, read: impl Fn()) -> bool {
    read();
    let before = cache().stats().loads;
    cache().invalidate_tag(tag).fire();
    read();
    cache().stats().loads > before
}

#[hydracache::test(audit = false)]
async fn each_shown_row_ends_the_value_and_no_other_does() {
    let read = || drop(anthology());
    for tag in ["author:1", "author:2", "author:3", "author:4", "author:5", "author:6", "author:8", "novel:1"]
    {
        assert!(ends(tag, read), "{tag}");
    }
    assert!(ends("authors", read) && ends("novels", read) && ends("agency:1", read));
    for tag in ["author:7", "novel:2", "agency:2"] {
        assert!(!ends(tag, read), "{tag}");
    }
    DbCache::new(cache(), "db").invalidate_entity::<Author>(7).await.unwrap();
    assert!(anthology::peek().is_some(), "the write of another row spares it");
}

#[cached(tags = ["author:{id}"])]
fn one_author(id: u64) -> Author {
    author(id)
}

#[cached(only = ["shelf:1"], tags = |page| entity_tags(&page.0))]
fn narrow_page() -> (Vec<Novel>,) {
    (vec![novel(1)],)
}

#[hydracache::test(audit = false)]
async fn entity_tags_has_the_rows_on_a_read_but_not_on_a_write() {
    assert_eq!(entity_tags(&novel(1)), TagSet::new().tag("novels").tag("novel:1"));
    let read = || drop(narrow_page());
    assert!(ends("author:1", read) && !ends("author:2", read) && !ends("novel:2", read));

    one_author(1);
    cache().invalidate_tags(entity_tags(&novel(1))).await.unwrap();
    cache().invalidate_tags(novel(1).cache_tags()).await.unwrap();
    assert!(one_author::peek(1).is_some());
}

#[hydracache::test(audit = false)]
async fn the_rows_and_lists_of_a_db_cache_have_them_too() {
    let db = DbCache::new(cache(), "db");
    let read = async || {
        db.for_entity::<Novel>(1).load(|| async { Ok::<_, sqlx::Error>(novel(1)) }).await.unwrap();
        db.for_collection::<Novel>()
            .load_all(|| async { Ok::<_, sqlx::Error>(vec![novel(1)]) })
            .await
            .unwrap();
        db.for_entities::<Novel>([2])
            .load_many(|_| async { Ok::<_, sqlx::Error>(vec![novel(2)]) })
            .await
            .unwrap();
        cache().stats().loads
    };
    assert_eq!(read().await, 3);
    db.invalidate_entity::<Author>(2).await.unwrap();
    assert_eq!(read().await, 4, "any author may change the list");
    db.invalidate_entity::<Author>(1).await.unwrap();
    assert_eq!(read().await, 7);
}

#[derive(HydraCacheEntity)]
#[hydracache(entity = "reply")]
struct Reply {
    #[hydracache(id)]
    id: u64,
    quoted: Vec<&'static Self>,
}

/// Each reply quotes the one before twice, so there are 2 ^ `depth` paths to the first.
#[cached(only = [])]
fn thread(depth: u64) -> Arc<Reply> {
    let mut last = Reply { id: 0, quoted: Vec::new() };
    for id in 1..=depth {
        let before = &*Box::leak(Box::new(last));
        last = Reply { id, quoted: vec![before, before] };
    }
    Arc::new(last)
}

#[hydracache::test(audit = false)]
async fn a_deep_thread_with_shared_rows_is_walked_once() {
    let read = || drop(thread(15_000));
    assert!(ends("reply:0", read) && !ends("reply:15001", read));
}

#[hydracache::test(audit = false)]
async fn too_many_rows_depend_on_any_row_of_their_entity() {
    let read = || drop(thread(21_000));
    assert!(ends("reply:0", read) && ends("reply:21001", read));
    assert!(!ends("novel:1", read), "it does not depend on every tag");
}

#[derive(Clone, Copy, HydraCacheEntity)]
#[hydracache(entity = "packet", id = u8)]
#[repr(C, packed)]
struct Packet(bool, f64);

#[test]
fn a_packed_struct_is_still_an_entity() {
    let Packet(is_set, _) = Packet(true, 0.0);
    assert!(is_set && Packet::entity_tag(&1) == "packet:1");
}

#[derive(HydraCacheEntity)]
#[hydracache(entity = "draft")]
struct Draft<T: ?Sized>(#[hydracache(id)] u64, Author, T);

#[derive(HydraCacheEntity)]
#[hydracache(entity = "scan")]
#[allow(dead_code, reason = "safe code cannot create this type")]
struct Scan(#[hydracache(id)] u64, Author, [u8]);

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "submission")]
struct Submission(#[hydracache(id)] u64, Arc<Draft<[u8]>>);

#[cached(only = [])]
fn submission() -> Submission {
    Submission(1, Arc::new(Draft(2, author(3), [0_u8; 4])))
}

#[hydracache::test(audit = false)]
async fn an_unsized_entity_is_tracked_like_any_other() {
    assert_eq!(Scan::entity_tag(&1), "scan:1");
    let read = || drop(submission());
    assert!(ends("draft:2", read) && ends("author:3", read) && !ends("draft:3", read));
}

#[derive(Serialize)]
struct Locked(std::sync::Mutex<u8>);

#[cached(skip(source), memory_only)]
fn locked(source: &Arc<Locked>) -> LockedHandle {
    LockedHandle(Arc::clone(source))
}

#[derive(Clone)]
struct LockedHandle(Arc<Locked>);

impl Serialize for LockedHandle {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Locked::serialize(&self.0, serializer)
    }
}

#[hydracache::test(audit = false)]
async fn the_search_for_hidden_rows_does_not_wait_for_a_lock_of_the_caller() {
    let source = Arc::new(Locked(0.into()));
    let _held = source.0.lock().unwrap();
    assert!(Arc::ptr_eq(&locked(&source).0, &source));
}
