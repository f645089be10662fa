//! An API client with a token, and the requests that its server gets without and with the cache.
//!
//! `cargo run -p hydracache-examples --features http --bin api_client`. The guide's page on HTTP calls
//! explains the client.

#![allow(unreachable_pub, reason = "the guide shows these items as those of a library")]

mod callers;
mod client;
mod limit;
mod upstream;

use std::time::Duration;

use futures_util::future::{join_all, try_join_all};
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, Runtime};
use reqwest::StatusCode;

use self::client::{Client, Config, Error};
use self::upstream::Upstream;

const TTL: Duration = Duration::from_mins(5);

/// A new client with its own server.
struct Scene {
    client: Client,
    upstream: Upstream,
    clock: ManualClock,
    is_cached: bool,
}

type Outcome<T> = Result<T, Box<dyn std::error::Error>>;

#[tokio::main]
async fn main() -> Outcome<()> {
    println!("{:<52}{:>8}{:>7}", "requests that the server gets", "uncached", "cached");
    compare("1,000 concurrent reads of 10 users", "users", popular_users).await?;
    compare("100 reads of a missing user", "users", missing_user).await?;
    compare("100 reads of an expired user during an outage", "users", outage).await?;
    compare("100 reads after a 429 with Retry-After", "users", too_many_requests).await?;
    compare("logins for 100 reads after the token has expired", "token", expired_token).await?;
    compare("600 unknown key ids in a minute", "jwks", unknown_key_ids).await?;
    compare("the same during an outage", "jwks", unknown_key_ids_in_an_outage).await?;
    compare("50 valid API keys after 500 invalid ones", "accounts", invalid_api_keys).await?;
    Ok(())
}

/// Plays a scenario without and with the cache, and prints the requests of one route.
async fn compare(
    title: &str,
    route: &str,
    scenario: impl AsyncFn(&Scene) -> Result<(), Error>,
) -> Outcome<()> {
    let mut requests = Vec::new();
    for is_cached in [false, true] {
        let scene = Scene::new(is_cached).await?;
        scenario(&scene).await?;
        assert_eq!(Runtime::current().problems(), [""; 0]);
        let data = scene.upstream.data();
        assert!(data.most_at_once <= 4);
        requests.push(data.requests.get(route).copied().unwrap_or(0));
    }
    println!("{title:<52}{:>8}{:>7}", requests[0], requests[1]);
    Ok(())
}

impl Scene {
    async fn new(is_cached: bool) -> Outcome<Self> {
        let upstream = Upstream::default();
        let url = upstream.start().await?;
        let config = Config {
            url,
            client_id: "shop".into(),
            secret: "not a real one".into(),
            cache_size: 200,
            ttl: TTL,
        };
        let http = reqwest::Client::builder().timeout(Duration::from_secs(10)).no_proxy().build()?;
        let mut client = Client::new(config, http);
        // With a manual clock, minutes pass at once.
        let clock = ManualClock::new();
        let cache = HydraCache::local().max_capacity(client.config.cache_size).clock(clock.clone());
        client.cache = cache.enabled(is_cached).build();
        Ok(Self { client, upstream, clock, is_cached })
    }

    /// Leaves the requests so far out of the count.
    fn count_from_now(&self) {
        self.upstream.data().requests.clear();
    }
}

async fn popular_users(Scene { client, .. }: &Scene) -> Result<(), Error> {
    try_join_all((0..1_000).map(|at| client.user(at % 10))).await?;
    Ok(())
}

async fn missing_user(scene: &Scene) -> Result<(), Error> {
    let client = &scene.client;
    assert!(client.user(1_000).await?.is_none());
    client.rename(1_000, "Ada").await?;
    assert!(client.user(1_000).await?.is_some_and(|user| user.name == "Ada"));

    scene.count_from_now();
    for _ in 0..100 {
        assert!(client.user(1_001).await?.is_none());
    }
    Ok(())
}

async fn outage(scene: &Scene) -> Result<(), Error> {
    scene.client.user(7).await?;
    scene.clock.advance(TTL);
    scene.upstream.data().users_are_down = true;
    scene.count_from_now();
    for _ in 0..100 {
        assert_eq!(scene.client.user(7).await.is_ok(), scene.is_cached, "only the cache has an answer");
    }
    Ok(())
}

async fn too_many_requests(scene: &Scene) -> Result<(), Error> {
    scene.client.user(0).await?;
    scene.upstream.data().refusal = Some(StatusCode::TOO_MANY_REQUESTS);
    assert!(scene.client.user(1).await.is_err());
    scene.count_from_now();
    assert!(join_all((1..=100).map(|id| scene.client.user(id))).await.iter().all(Result::is_err));
    assert!(scene.upstream.data().requests.is_empty(), "no route gets a request");
    Ok(())
}

async fn expired_token(scene: &Scene) -> Result<(), Error> {
    scene.client.user(0).await?;
    scene.upstream.data().generation += 1;
    scene.count_from_now();
    try_join_all((1..=100).map(|id| scene.client.user(id))).await?;
    assert_eq!(Client::user_cache().peek(&scene.client, 0).is_some(), scene.is_cached, "responses stay");
    Ok(())
}

async fn unknown_key_ids(scene: &Scene) -> Result<(), Error> {
    for at in 0..600 {
        assert!(!matches!(scene.client.signing_key(&format!("guess-{at}")).await, Ok(Some(_))));
        scene.clock.advance(Duration::from_millis(100));
    }
    Ok(())
}

async fn unknown_key_ids_in_an_outage(scene: &Scene) -> Result<(), Error> {
    assert!(scene.client.signing_key("current").await?.is_some());
    scene.clock.advance(TTL);
    scene.upstream.data().refusal = Some(StatusCode::SERVICE_UNAVAILABLE);
    scene.count_from_now();
    unknown_key_ids(scene).await
}

async fn invalid_api_keys(scene: &Scene) -> Result<(), Error> {
    let look_up = async |prefix: &str, count: u64| {
        let keys: Vec<_> = (0..count).map(|id| format!("{prefix}-{id}")).collect();
        try_join_all(keys.iter().map(|key| scene.client.account(key))).await
    };
    look_up("valid", 50).await?;
    assert_eq!(look_up("guess", 500).await?, [None; 500]);
    scene.count_from_now();
    assert!(look_up("valid", 50).await?.iter().all(Option::is_some));
    Ok(())
}
