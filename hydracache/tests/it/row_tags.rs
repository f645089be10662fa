//! `result`, loops and casts in the tags of `#[cached]`.

use std::borrow::Cow;
use std::collections::HashMap;
use std::future::{pending, ready};
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, HydraCacheEntity, Runtime, cache_put, cached, cached_impl, invalidates};
use hydracache_runtime::check_support::{ReadLinks, Row};
use test_tools::source::{self, Source};
use test_tools::wait::until;

use crate::support::{Down, poll_once, runtime_over};

#[derive(Debug, Clone, Copy, PartialEq)]
struct Id(u64);

#[derive(Debug, Clone, PartialEq)]
struct Post {
    id: Id,
    author: Option<u64>,
}

fn post(id: u64) -> Post {
    Post { id: Id(id), author: (id != 2).then_some(100 + id) }
}

async fn invalidate(tag: &str) {
    Runtime::current().default_cache().invalidate_tag(tag).await.unwrap();
}

/// Asserts that each of `tags` invalidates the value, and that none of `others` does.
async fn assert_tags<T>(
    load: impl AsyncFn() -> T,
    is_cached: impl Fn() -> bool,
    tags: &[&str],
    others: &[&str],
) {
    for tag in tags {
        load().await;
        for other in others.iter().chain(&["unrelated"]) {
            invalidate(other).await;
            assert!(is_cached(), "after {other}");
        }
        invalidate(tag).await;
        assert!(!is_cached(), "after {tag}");
    }
}

#[cached(
    tags = ["posts.topic:{topic}"],
    for each in result.iter() { tags = ["posts.id:{each.id.0}", "users.id:{each.author}"] }
)]
async fn posts_of(topic: u64) -> anyhow::Result<Vec<Post>> {
    Ok((1..=topic).map(post).collect())
}

#[hydracache::test]
async fn a_list_has_the_tags_of_its_rows() {
    let tags = ["posts.topic:3", "posts.id:1", "posts.id:3", "users.id:103"];
    let others = ["posts.id:4", "users.id:102"];
    assert_tags(async || posts_of(3).await, || posts_of::peek(3).is_some(), &tags, &others).await;
    assert_tags(async || posts_of(0).await, || posts_of::peek(0).is_some(), &["posts.topic:0"], &others)
        .await;
    assert_eq!(
        posts_of::SITE.tag_templates(),
        ["posts.topic:{topic}", "posts.id:{each.id.0}", "users.id:{each.author}"]
    );
}

type Found = Result<Option<Post>, String>;

#[cached(tags = ["posts.id:{result.id.0}", "posts.slug:{slug}"])]
fn by_slug(slug: &str) -> Result<Option<Post>, String> {
    if slug == "broken" { Err("a row is broken".to_owned()) } else { Ok(slug.parse().ok().map(post)) }
}

#[cached(tags = ["posts.id:{result.id.0}", "posts.slug:{slug}"])]
fn by_alias(slug: &str) -> Found {
    by_slug::uncached(slug)
}

#[hydracache::test]
async fn result_is_the_value_inside_ok_and_some() {
    let tags = ["posts.id:7", "posts.slug:7"];
    assert_tags(async || by_slug("7"), || by_slug::peek("7").is_some(), &tags, &["posts.id:8"]).await;
    assert_tags(async || by_alias("7"), || by_alias::peek("7").is_some(), &tags, &["posts.id:8"]).await;
}

#[hydracache::test]
async fn a_none_has_only_the_tags_from_the_arguments() {
    let tags = ["posts.slug:new"];
    assert_tags(async || by_slug("new"), || by_slug::peek("new").is_some(), &tags, &["posts.id:7"]).await;
    assert_tags(async || by_alias("new"), || by_alias::peek("new").is_some(), &tags, &["posts.id:7"]).await;
}

#[cached]
fn page(slug: &str) -> bool {
    by_slug(slug).is_ok_and(|found| found.is_some())
}

#[hydracache::test]
async fn a_caller_that_has_seen_an_error_depends_on_every_tag() {
    assert_tags(async || page("7"), || page::peek("7").is_some(), &["posts.id:7"], &[]).await;
    assert_tags(async || page("new"), || page::peek("new").is_some(), &["posts.slug:new"], &[]).await;
    page("broken");
    invalidate("posts.id:99").await;
    assert_eq!(page::peek("broken"), None);
}

struct Shop {
    tenant: u8,
}

#[cached_impl(receiver = self.tenant)]
impl Shop {
    #[cached(
        tags = ["first:{self.tenant}:{result.len()}"],
        for id in result.iter().take(shown) { tags = ["seen:{viewer}:{id}"] }
    )]
    async fn seen(&self, viewer: String, shown: usize) -> Result<Vec<u64>, String> {
        drop(viewer);
        Ok(vec![1, 2, 3])
    }
}

#[hydracache::test]
async fn a_method_mixes_its_arguments_with_the_value() {
    let shop = Shop { tenant: 4 };
    let load = async || shop.seen("a:b".to_owned(), 2).await;
    let is_cached = || Shop::seen_cache().peek(&shop, "a:b".to_owned(), 2).is_some();
    assert_tags(load, is_cached, &["first:4:3", "seen:a%3Ab:2"], &["seen:a%3Ab:3"]).await;
}

#[cached(tags = ["size:{result.len()}"], for id in result { tags = ["id:{id}"] })]
fn of_argument(result: &[u64]) -> Vec<u64> {
    vec![99]
}

#[hydracache::test]
async fn an_argument_called_result_keeps_its_meaning() {
    let is_cached = || of_argument::peek(&[1, 2]).is_some();
    assert_tags(async || of_argument(&[1, 2]), is_cached, &["size:2", "id:2"], &["size:1", "id:99"]).await;
}

#[cached(tags = ["box:{boxed as i8}", "arc:{shared as i8}", "cow:{borrowed as i8}"])]
#[allow(clippy::boxed_local, reason = "the pointers are what is tested")]
fn behind_pointers(boxed: Box<u64>, shared: Arc<u64>, borrowed: Cow<'_, u64>) -> u64 {
    *boxed + *shared + *borrowed
}

#[hydracache::test]
async fn a_cast_sees_through_a_pointer() {
    let load = async || behind_pointers(Box::new(255), Arc::new(254), Cow::Borrowed(&253));
    let is_cached = || behind_pointers::peek(Box::new(255), Arc::new(254), Cow::Borrowed(&253)).is_some();
    assert_tags(load, is_cached, &["box:-1", "arc:-2", "cow:-3"], &["box:255"]).await;
}

#[cached(
    tags = ["a:{id as i64}", "b:{result.0.0 as u8}"],
    for each in result.1.iter() { tags = ["c:{each as i32}"] }
)]
fn with_casts(id: &u64) -> (Id, Vec<Option<u32>>) {
    (Id(*id - 1), vec![Some(u32::MAX - 2), None])
}

#[invalidates(tags = ["a:{id as i64}"])]
fn write_id(id: &u64) {}

#[invalidates(tags = ["b:{result.0 as u8}"], new_row)]
fn write_result() -> Id {
    Id(0x1fe)
}

#[invalidates(for id in ids { tags = ["c:{id as i32}"] })]
fn write_rows(ids: &[i64]) {}

#[hydracache::test]
async fn a_cast_spells_what_as_gives() {
    let load = async || with_casts(&u64::MAX);
    let is_cached = || with_casts::peek(&u64::MAX).is_some();
    assert_tags(load, is_cached, &["a:-1", "b:254", "c:-3"], &["a:18446744073709551615"]).await;
    let writes: [fn(); 3] = [|| write_id(&u64::MAX), || _ = write_result(), || write_rows(&[-3])];
    for write in writes {
        load().await;
        write();
        assert!(!is_cached());
    }
}

#[cached(bulk = topics, tags = ["posts.topic:{topics}"], for each in result.iter() { tags = ["posts.id:{each}"] })]
async fn ids_of(topics: &[u64]) -> HashMap<u64, Vec<u64>> {
    topics.iter().filter(|topic| **topic > 0).map(|topic| (*topic, vec![topic * 10])).collect()
}

#[hydracache::test]
async fn each_key_of_a_bulk_function_has_its_own_rows() {
    let load = async || ids_of(&[0, 1, 2]).await;
    assert_tags(load, || ids_of::peek(&1).is_some(), &["posts.id:10", "posts.topic:1"], &["posts.id:20"])
        .await;
}

#[derive(Debug, Clone, HydraCacheEntity)]
#[hydracache(entity = "row_tags_note", collection = "row_tags_notes")]
struct Note {
    #[hydracache(id)]
    id: u64,
    author: u64,
}

#[cached(for each in result.iter() { tags = ["users.id:{each.author}"] })]
fn all_notes() -> Vec<Note> {
    vec![Note { id: 1, author: 5 }]
}

#[hydracache::test]
async fn the_tags_of_its_rows_do_not_narrow_a_list_of_entities() {
    let tags = ["users.id:5", "row_tags_note:1", "row_tags_note:2"];
    assert_tags(async || all_notes(), || all_notes::peek().is_some(), &tags, &["users.id:6"]).await;
}

#[cached(for each in result.iter() { tags = ["users.id:{each.author}"] })]
fn note(id: u64) -> Option<Vec<Note>> {
    (id == 1).then(all_notes::uncached)
}

#[hydracache::test]
async fn the_none_of_an_entity_is_still_invalidated_by_a_new_row() {
    assert_tags(async || note(2), || note::peek(2).is_some(), &["row_tags_note:2"], &["users.id:5"]).await;
}

#[test]
fn the_check_knows_the_templates() {
    let links = ReadLinks::of(by_slug::SITE);
    assert_eq!(links.tags(), [Some("posts.slug:{slug}"), Some("posts.id:{result.id.0}")]);
    assert!(links.is_invalidated_by("posts.id:{id as i64}", Row::Contained));
    assert!(!links.is_invalidated_by("users.id:{id}", Row::Contained));

    let links = ReadLinks::of(all_notes::SITE);
    assert!(links.is_invalidated_by("users.id:{id}", Row::Contained));
    assert!(links.is_invalidated_by("row_tags_note:{id}", Row::New));
    assert!(!links.is_invalidated_by("users.id:{id}", Row::New));
}

#[cached(bulk = topics, tags = ["posts.topic:{topics}"], for each in result.iter() { tags = ["posts.id:{each}"] })]
async fn ids_or_none(topics: &[u64]) -> HashMap<u64, Option<Vec<u64>>> {
    topics
        .iter()
        .filter(|topic| **topic > 0)
        .map(|&topic| (topic, (topic > 1).then(|| vec![topic])))
        .collect()
}

#[cached]
async fn topics_found() -> usize {
    ids_or_none(&[0, 1, 2]).await.len()
}

#[hydracache::test]
async fn a_missing_key_of_a_bulk_function_has_only_the_tags_from_the_arguments() {
    let tags = ["posts.topic:0", "posts.topic:1", "posts.id:2"];
    assert_tags(topics_found, || topics_found::peek().is_some(), &tags, &["posts.id:1"]).await;
}

#[cache_put(by_slug(slug))]
fn save(slug: &str, saved: Option<Post>) -> Option<Post> {
    saved
}

#[hydracache::test]
async fn a_value_that_is_put_has_the_same_tags() {
    by_slug("1").unwrap();
    let is_cached = || by_slug::peek("a").is_some();
    assert_tags(async || save("a", Some(post(7))), is_cached, &["posts.id:7", "posts.slug:a"], &[]).await;
    assert_tags(async || save("a", None), is_cached, &["posts.slug:a"], &["posts.id:7"]).await;
    let put = async || posts_of::put(1, vec![post(9)]).await.unwrap();
    assert_tags(put, || posts_of::peek(1).is_some(), &["posts.id:9", "posts.topic:1"], &["posts.id:1"]).await;
}

#[cached(skip(source), ttl = "1m", refresh_ahead = "30s", tags = ["drafts.id:{result}"])]
async fn newest(source: Arc<Source>) -> u64 {
    source.read().version
}

#[tokio::test]
async fn a_refresh_in_the_background_replaces_the_tags_of_the_rows() {
    let clock = ManualClock::new();
    let source = Source::new(0);
    let test = async {
        newest(Arc::clone(&source)).await;
        source.bump();
        clock.advance(Duration::from_secs(45));
        until("the refresh ends", async || newest(Arc::clone(&source)).await == 1).await;
        invalidate("drafts.id:0").await;
        assert_eq!(newest::peek(), Some(1));
        invalidate("drafts.id:1").await;
        assert_eq!(newest::peek(), None);
    };
    runtime_over(HydraCache::local().clock(clock.clone()).build()).scope(test).await;
}

/// Each row is its id and the version of the table, which all rows share.
#[cached(
    skip(query),
    tags = ["comments.id:?"],
    for each in result.iter() { tags = ["comments.id:{each.0}", "comments.version:{each.1}"] }
)]
async fn comments(count: u64, query: impl Future<Output = source::Row> + Send) -> Vec<(u64, u64)> {
    let version = query.await.version;
    (1..=count).map(|id| (id, version)).collect()
}

async fn version(count: u64, source: &Arc<Source>) -> u64 {
    comments(count, source.load()).await[0].1
}

#[invalidates(tags = ["comments.id:{id}"])]
fn edit(id: u64, source: &Source) -> u64 {
    source.bump()
}

#[invalidates(tags = ["comments.id:{result}"], new_row)]
async fn edit_newest(source: &Source, end: impl Future<Output = Result<u64, Down>>) -> Result<u64, Down> {
    source.bump();
    end.await
}

#[test]
fn a_write_by_id_is_not_reported_as_unknown() {
    let problems = runtime_over(HydraCache::local().build()).problems();
    let own: Vec<_> = problems.iter().filter(|problem| format!("{problem:?}").contains("row_tags")).collect();
    assert!(own.is_empty(), "{own:?}");
}

#[hydracache::test]
async fn a_write_overtakes_the_load_of_a_list() {
    let source = Source::new(0);
    let (gate, query) = source.gated();
    let mut overtaken = Box::pin(comments(10, query));
    assert!(poll_once(&mut overtaken).is_pending());
    edit(5, &source);
    let mut joined = Box::pin(version(10, &source));
    assert!(poll_once(&mut joined).is_pending());
    gate.open();
    assert_eq!(overtaken.await[0].1, 0);
    assert_eq!(joined.await, 1);
    assert_eq!(version(10, &source).await, 1);
}

#[hydracache::test]
async fn a_write_that_fails_or_is_cancelled_invalidates_the_lists_with_a_question_mark() {
    let source = Source::new(0);
    assert_eq!(version(10, &source).await, 0);
    assert!(edit_newest(&source, ready(Err(Down))).await.is_err());
    assert_eq!(version(10, &source).await, 1);
    assert!(edit_newest(&source, pending()).now_or_never().is_none());
    assert_eq!(version(10, &source).await, 2);
}

#[hydracache::test]
async fn lists_of_any_length_see_a_write_of_their_last_row() {
    // 15,000 rows are within the limit only because the tag of their version counts once.
    for (count, loads) in [(10, 1), (1_000, 1), (15_000, 1), (30_000, 2)] {
        let source = Source::new(0);
        version(count, &source).await;
        invalidate("comments.id:0").await;
        version(count, &source).await;
        assert_eq!(source.loads(), loads, "{count} rows");
        let new = edit(count, &source);
        assert_eq!(version(count, &source).await, new, "{count} rows");
    }
}
