//! Which write has caused the reloads of a function, and why some reloads are not compared.

use std::sync::Arc;
use std::time::Duration;

use hydracache::bus::InMemoryInvalidationBus;
use hydracache::testing::InMemoryTier;
use hydracache::{HydraCache, LocalBuilder, Runtime, cached, invalidates};
use serde_json::{Value, json};
use test_tools::wait::until;

use super::client::{Client, Shelf};

const SECOND: Duration = Duration::from_secs(1);

#[cached(name = "mail.inbox", tags = ["mails", "inbox:{user}"])]
async fn inbox(user: u32) -> u32 {
    user
}

#[invalidates(tags = ["mails"])]
async fn archive() {}

#[invalidates(tags = ["mails", "inbox:{user}"])]
async fn import(user: u32) {}

async fn read(users: u32) {
    for user in 0..users {
        inbox(user).await;
    }
}

async fn cure(client: &Client) -> String {
    let health = client.get("/health").await;
    let warning =
        health["warnings"].as_array().unwrap().iter().find(|one| one["kind"] == "invalidated_often");
    warning.expect("there is a warning")["cure"].as_str().unwrap().to_owned()
}

/// The writes that have caused reloads, the one with the most first.
async fn causes(client: &Client) -> Value {
    let report = client.get("/functions/mail.inbox").await;
    let writes = report["invalidated_by"].as_array().unwrap().iter().filter(|by| by["entries_ended"] != 0);
    writes.map(|by| by["function"].clone()).collect()
}

#[tokio::test]
async fn a_job_does_not_take_the_blame_from_the_write_with_the_most_reloads() {
    // The second `archive` runs less than once a minute.
    for pause in [SECOND, 100 * SECOND] {
        let shelf = Shelf::new(10_000);
        let test = async |client: Client| {
            for _ in 0..5 {
                read(200).await;
                shelf.wait(pause);
                archive().await;
            }
            // The job invalidates more entries than `archive`, but fewer of them are read again.
            read(1_200).await;
            shelf.wait(SECOND);
            for user in 0..3_000 {
                import(10_000 + user).await;
            }
            read(600).await;
            assert_eq!(causes(&client).await, json!(["reloads::archive", "reloads::import"]));
            assert!(cure(&client).await.starts_with("reloads::archive"));

            shelf.wait(Duration::from_mins(16));
            assert_eq!(causes(&client).await, json!([]));
        };
        shelf.with(test).await;
    }
}

#[tokio::test]
async fn each_kind_of_invalidation_is_traced() {
    #[invalidates(inbox(0))]
    async fn by_key() {}
    #[invalidates(all(inbox))]
    async fn by_function() {}

    let runtime = Runtime::isolated();
    let _cache = runtime.enter();
    let client = Client::new();
    read(10).await;
    by_key().await;
    read(10).await;
    by_function().await;
    read(20).await;
    runtime.default_cache().flush().await.unwrap();
    read(20).await;
    let expected = json!(["direct call", "reloads::by_function", "reloads::by_key"]);
    assert_eq!(causes(&client).await, expected);
}

/// Reads ten keys in the current runtime after each of ten writes of `worker`.
pub(crate) async fn read_beside(worker: &Runtime) {
    for _ in 0..10 {
        read(10).await;
        worker.scope(archive()).await;
        until("the invalidation arrives", async || inbox::peek(9).is_none()).await;
    }
}

pub(crate) fn replicas(cache: impl Fn() -> LocalBuilder) -> [Runtime; 2] {
    [(); 2].map(|()| Runtime::builder().cache(cache().tier_timeout(60 * SECOND)).build().unwrap())
}

#[tokio::test]
async fn the_writes_of_another_process_get_the_same_warning() {
    let bus = Arc::new(InMemoryInvalidationBus::default());
    let tier = InMemoryTier::new();
    for [reader, worker] in [
        replicas(|| HydraCache::local().shared_invalidation_bus(bus.clone())),
        replicas(|| HydraCache::local().tier(tier.clone()).near_lease(600 * SECOND)),
    ] {
        let _cache = reader.enter();
        let client = Client::new();
        read_beside(&worker).await;
        let cure = cure(&client).await;
        assert!(cure.starts_with("another process clears the tag `mails` each time. "), "{cure}");
    }
}

#[tokio::test]
async fn a_tier_shows_that_another_process_writes_the_rows_of_a_list() {
    #[derive(Clone, serde::Serialize, serde::Deserialize, hydracache::HydraCacheEntity)]
    #[hydracache(entity = "draft", collection = "drafts")]
    struct Draft {
        #[hydracache(id)]
        id: u32,
    }
    #[cached]
    async fn drafts(owner_id: u32) -> Vec<Draft> {
        vec![Draft { id: owner_id }]
    }
    #[invalidates(tags = ["draft:{id}"])]
    async fn compose(id: u32) {}

    let tier = InMemoryTier::new();
    let [reader, worker] = replicas(|| HydraCache::local().tier(tier.clone()).near_lease(600 * SECOND));
    let _cache = reader.enter();
    let client = Client::new();
    for round in 0..10 {
        for owner in 0..10 {
            drafts(owner).await;
        }
        worker.scope(compose(100 + round)).await;
        reader.catch_up().await.unwrap();
    }
    let cure = cure(&client).await;
    assert!(cure.starts_with("another process invalidates `draft:*`"), "{cure}");
    assert!(cure.contains(r#""drafts_of:{owner_id}""#), "{cure}");
}

#[tokio::test]
async fn the_own_writes_of_a_replica_are_not_those_of_another_process() {
    let [replica, _] = replicas(|| HydraCache::local().tier(InMemoryTier::new()));
    let _cache = replica.enter();
    let client = Client::new();
    read_beside(&replica).await;
    let writes = client.get("/functions/mail.inbox").await["invalidated_by"].to_string();
    assert!(!writes.contains("another process"), "{writes}");
}

#[derive(Clone, serde::Serialize)]
struct Answer(u32);

#[cached(name = "mail.answer", ttl = "5m")]
fn answer() -> Answer {
    Answer(1)
}

#[tokio::test]
async fn reloads_that_are_never_compared_have_their_reason() {
    #[cached(name = "mail.secret", memory_only, weight = |()| 1)]
    fn secret() {}
    #[cached(name = "mail.generic")]
    fn generic<T: hydracache::KeySegment>(_id: T) -> Answer {
        Answer(1)
    }
    #[cached(name = "mail.chosen", cache = cache, skip(cache))]
    fn chosen(cache: &HydraCache) {}

    let test = async |client: Client| {
        let details = async |name: &str| client.get(&format!("/functions/mail.{name}")).await;
        let reason = async |name: &str| details(name).await["reloads"]["not_compared"].to_string();
        answer();
        secret();
        chosen(Runtime::current().default_cache());
        assert_eq!(details("answer").await["options"], json!({}));
        assert_eq!(details("secret").await["options"]["memory_only"], "true");
        assert!(reason("answer").await.contains("`Deserialize`"));
        assert!(reason("secret").await.contains("`memory_only`"));
        assert!(reason("chosen").await.contains("chooses its cache"));
        assert_eq!(reason("inbox").await, "null");

        // Only its values tell whether a generic function has serde.
        let mut id = 0_u32;
        until("a value is examined", async || {
            id += 1;
            generic(id);
            reason("generic").await.contains("`Deserialize`")
        })
        .await;
    };
    Shelf::new(100).with(test).await;
}
