//! Tags that use `result`, in processes that share Redis or a cluster.

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use hydracache::prelude::*;
use hydracache::tier::{Marker, RedisTier};
use serde::{Deserialize, Serialize};
use test_fixtures::nodes::three;
use test_tools::servers::redis;
use test_tools::source::{Row, Source};
use test_tools::wait::until;

const HUNG: Duration = Duration::from_mins(1);

#[derive(Debug, Clone, Serialize, Deserialize)]
struct Article {
    id: u64,
    version: u64,
}

fn articles(count: u64, row: Row) -> Vec<Article> {
    (1..=count).map(|id| Article { id, version: row.version }).collect()
}

#[cached(
    skip(query),
    tags = ["articles.id:?"],
    for each in result.iter() { tags = ["articles.id:{each.id}"] }
)]
async fn newest(count: u64, query: impl Future<Output = Row> + Send) -> Vec<Article> {
    articles(count, query.await)
}

#[cached(skip(source), tags = ["articles.slug:{slug}", "articles.id:{result.id}"])]
async fn by_slug(slug: &str, source: &Source) -> Option<Article> {
    let version = source.read().version;
    slug.parse().ok().map(|id| Article { id, version })
}

#[invalidates(tags = ["articles.id:{id}"])]
async fn rename(id: u64, source: &Source) {
    source.bump();
}

#[invalidates(tags = ["articles.slug:{slug}"])]
async fn insert(slug: &str) {}

#[invalidates(tags = ["articles.id:{result}"], new_row)]
async fn rename_and_fail(source: &Source) -> Result<u64, &'static str> {
    source.bump();
    Err("the mail server is down")
}

fn runtime(cache: HydraCache) -> Runtime {
    Runtime::builder().cache(cache).build().unwrap()
}

fn two_processes() -> Option<[Runtime; 2]> {
    let url = redis()?;
    let prefix = format!("row-tags-{:?}", Marker::random());
    let tier = || RedisTier::connect(url.clone()).prefix(&prefix);
    Some([(); 2].map(|()| runtime(HydraCache::local().tier(tier()).tier_timeout(HUNG).build())))
}

/// The version of the list in a process that has heard of all writes. It has then stored the list.
async fn version(process: &Runtime, count: u64, source: &Arc<Source>) -> u64 {
    process.catch_up().await.unwrap();
    let list = process.scope(newest(count, source.load())).await;
    process.default_cache().drain(HUNG).await.unwrap();
    list[0].version
}

#[tokio::test]
async fn a_write_in_another_process_overtakes_the_load_of_a_list() {
    let Some([reader, writer]) = two_processes() else { return };
    let source = Source::new(0);
    let (gate, query) = source.gated();
    let write = async {
        until("the list is read", async || source.loads() == 1).await;
        writer.scope(rename(5, &source)).await;
        gate.open();
    };
    let (overtaken, ()) = tokio::join!(reader.scope(newest(10, query)), write);
    assert_eq!(overtaken[0].version, 0);
    reader.default_cache().drain(HUNG).await.unwrap();
    assert_eq!(version(&writer, 10, &source).await, 1);
    assert_eq!(version(&reader, 10, &source).await, 1);
}

#[tokio::test]
async fn lists_of_any_length_see_a_write_of_their_last_row() {
    let Some([first, second]) = two_processes() else { return };
    for (count, loads) in [(10, 1), (1_000, 1), (30_000, 2)] {
        let source = Source::new(0);
        assert_eq!([version(&first, count, &source).await, version(&second, count, &source).await], [0, 0]);
        assert_eq!(source.loads(), loads, "{count} rows");
        for (writer, new) in [(&second, 1), (&first, 2)] {
            writer.scope(rename(count, &source)).await;
            let seen = [version(&first, count, &source).await, version(&second, count, &source).await];
            assert_eq!(seen, [new, new], "{count} rows");
        }
    }
}

#[tokio::test]
async fn a_write_that_fails_after_its_statement_invalidates_the_list_in_another_process() {
    let Some([reader, writer]) = two_processes() else { return };
    let source = Source::new(0);
    assert_eq!(version(&reader, 10, &source).await, 0);
    assert!(writer.scope(rename_and_fail(&source)).await.is_err());
    assert_eq!(version(&reader, 10, &source).await, 1);
}

#[tokio::test]
async fn a_none_is_shared_with_the_tags_from_its_arguments() {
    let Some([first, second]) = two_processes() else { return };
    let source = Source::new(0);
    first.scope(by_slug("new", &source)).await;
    first.default_cache().drain(HUNG).await.unwrap();
    second.scope(rename(7, &source)).await;
    second.scope(by_slug("new", &source)).await;
    assert_eq!(source.loads(), 1);
    second.scope(insert("new")).await;
    first.catch_up().await.unwrap();
    first.scope(by_slug("new", &source)).await;
    assert_eq!(source.loads(), 2);
}

/// The id fits into the padding, and there is no `PartialEq`. So the cache cannot notice that serde loses it.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct Teaser {
    #[serde(skip)]
    id: u8,
    version: u32,
    title: String,
}

/// One for each test, because the owner of a key gets only the arguments.
static TABLES: LazyLock<[Arc<Source>; 2]> = LazyLock::new(|| [0, 1].map(Source::new));

#[cached(name = "row_tags.teasers", loader, for each in result.iter() { tags = ["articles.id:{each.id}"] })]
async fn teasers(table: usize) -> Vec<Teaser> {
    let version = TABLES[table].read().version.try_into().unwrap();
    vec![Teaser { id: 5, version, title: String::new() }]
}

async fn assert_each_rename_is_seen(processes: &[Runtime], table: usize) {
    for (new, writer) in (1..).zip(processes.iter().chain(processes)) {
        writer.scope(rename(5, &TABLES[table])).await;
        for reader in processes {
            reader.catch_up().await.unwrap();
            assert_eq!(reader.scope(teasers(table)).await[0].version, new);
            reader.default_cache().drain(HUNG).await.unwrap();
        }
    }
}

#[tokio::test]
async fn a_row_whose_id_serde_skips_is_never_stale_with_redis() {
    let Some(processes) = two_processes() else { return };
    assert_each_rename_is_seen(&processes, 0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_list_from_its_owner_in_a_cluster_has_the_tags_of_its_rows() {
    let nodes = three().await;
    let processes = nodes.each_ref().map(|node| runtime(node.cache.clone()));
    for process in &processes {
        process.serve_peers();
    }
    assert_each_rename_is_seen(&processes, 1).await;
}
