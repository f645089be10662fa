//! An API client with a token, and how it fares with each fault of its server.
//!
//! `cargo run -p hydracache-examples --features http --bin api_client`. The guide's page on HTTP calls
//! explains the client.

#![allow(unreachable_pub, reason = "the guide shows these items as those of a library")]

mod callers;
mod client;
mod pages;
mod provider;
mod scene;
mod upstream;

use std::time::Duration;

use anyhow::Result;
use futures_util::future::{join_all, try_join_all};
use reqwest::StatusCode;

use self::client::Client;
use self::scene::{IMPATIENT, PATIENT, Scene, TTL, play};
use self::upstream::Fault::{
    self, Busy, Healthy, KeySetIsDown, LoginIsDown, LoginIsSilent, RefusesTokens, Silent, Slow, Status,
};

const DOWN: Fault = Status(StatusCode::INTERNAL_SERVER_ERROR);
const FORBIDDEN: Fault = Status(StatusCode::FORBIDDEN);

const FAULTS: [(&str, Fault); 6] = [
    ("healthy", Healthy),
    ("silence", Silent),
    ("408", Status(StatusCode::REQUEST_TIMEOUT)),
    ("429", Busy),
    ("500", DOWN),
    ("403", FORBIDDEN),
];

fn main() -> Result<()> {
    println!("{:<48}{:>7}{:>9}", "300 calls in a minute", "served", "requests");
    for (name, fault) in FAULTS {
        play(async |scene| expired_page(scene, name, fault, PATIENT).await)?;
    }
    play(async |scene| expired_page(scene, "404", Status(StatusCode::NOT_FOUND), PATIENT).await)?;
    play(async |scene| expired_page(scene, "silence, callers wait 2 s", Silent, IMPATIENT).await)?;
    play(async |scene| new_page(scene, "429", Busy).await)?;
    play(async |scene| new_page(scene, "answers take 3 s, callers wait 2 s", Slow).await)?;
    play(page_after_an_hour)?;
    play(anyhow_error)?;

    for (name, fault) in FAULTS {
        play(async |scene| expired_user(scene, name, fault, PATIENT).await)?;
    }
    play(async |scene| expired_user(scene, "silence, callers wait 2 s", Silent, IMPATIENT).await)?;
    play(popular_users)?;
    play(missing_user)?;
    play(one_huge_retry_after)?;

    play(async |scene| revoked_tokens(scene, 20).await)?;
    play(async |scene| revoked_tokens(scene, 5).await)?;
    play(one_login_for_concurrent_refusals)?;
    play(async |scene| logins(scene, "401 to every token", RefusesTokens).await)?;
    play(async |scene| logins(scene, "401 to the login too", Status(StatusCode::UNAUTHORIZED)).await)?;
    for (name, fault) in [("500", LoginIsDown), ("silence", LoginIsSilent)] {
        play(async |scene| due_token(scene, name, fault).await)?;
    }
    for (name, fault) in [("a cache size of 0", Healthy), ("the same, 401 to every token", RefusesTokens)] {
        play(async |scene| logins(&scene.with_cache_size(0)?, name, fault).await)?;
    }
    play(restart_at_a_busy_server)?;
    play(failed_write_in_an_outage)?;
    play(dated_token)?;
    for (name, fault) in [("500", LoginIsDown), ("silence", LoginIsSilent)] {
        play(async |scene| due_dated_token(scene, name, fault).await)?;
    }
    play(dated_token_of_a_slow_provider)?;
    play(token_that_is_about_to_expire)?;

    play(async |scene| changed_keys(scene, "new", &[Some("old"), Some("new")], "new").await)?;
    play(async |scene| {
        changed_keys(scene, "new, beside one without kid", &[None, Some("new")], "new").await
    })?;
    play(async |scene| changed_keys(scene, "withdrawn", &[Some("new")], "old").await)?;
    play(forged_key_ids)?;
    play(async |scene| key_set_among_many_users(&scene.with_cache_size(1)?).await)?;
    for (name, fault) in [("silence", Silent), ("500", DOWN)] {
        play(async |scene| known_signing_key(scene, name, fault).await)?;
    }

    for (name, fault) in [("silence", Silent), ("500", DOWN), ("403", FORBIDDEN)] {
        play(async |scene| expired_api_key(scene, name, fault).await)?;
    }
    play(revoked_api_key_in_an_outage)?;
    play(new_api_key_at_a_slow_server)?;
    play(guessed_api_keys)
}

async fn has_page(client: &Client) -> bool {
    pages::page(&client.http, &client.url("page")).await.is_ok()
}

async fn expired_page(scene: &Scene, name: &str, fault: Fault, patience: Duration) -> Result<()> {
    assert!(has_page(&scene.client).await);
    scene.after(Duration::from_mins(1), fault).await;
    let title = format!("an expired page: {name}");
    scene.report(&title, "page", patience, async |_| has_page(&scene.client).await).await;
    Ok(())
}

async fn new_page(scene: &Scene, name: &str, fault: Fault) -> Result<()> {
    scene.upstream.data().fault = fault;
    scene
        .report(&format!("a new page: {name}"), "page", IMPATIENT, async |_| has_page(&scene.client).await)
        .await;
    Ok(())
}

async fn page_after_an_hour(scene: &Scene) -> Result<()> {
    assert!(has_page(&scene.client).await);
    scene.after(Duration::from_mins(59), DOWN).await;
    assert!(has_page(&scene.client).await);
    scene.after(Duration::from_mins(2), DOWN).await;
    assert!(!has_page(&scene.client).await);
    Ok(())
}

async fn anyhow_error(scene: &Scene) -> Result<()> {
    scene.upstream.data().fault = DOWN;
    let url = scene.client.url("page");
    let results = join_all((0..200).map(|_| pages::news(&scene.client.http, &url))).await;
    assert!(
        results.iter().all(|result| result.as_ref().is_err_and(|error| error.to_string().contains("500")))
    );
    assert_eq!(scene.requests("page"), 1);
    Ok(())
}

async fn has_user(client: &Client, id: u64) -> bool {
    matches!(client.user(id).await, Ok(Some(_)))
}

async fn expired_user(scene: &Scene, name: &str, fault: Fault, patience: Duration) -> Result<()> {
    scene.client.user(7).await?;
    scene.after(TTL, fault).await;
    let title = format!("an expired user: {name}");
    scene.report(&title, "users", patience, async |_| has_user(&scene.client, 7).await).await;
    Ok(())
}

async fn popular_users(scene: &Scene) -> Result<()> {
    try_join_all((0..1_000).map(|at| scene.client.user(at % 10))).await?;
    assert_eq!((scene.requests("users"), scene.requests("token")), (10, 1));
    Ok(())
}

async fn missing_user(scene: &Scene) -> Result<()> {
    let client = &scene.client;
    assert!(client.user(1_000).await?.is_none());
    client.rename(1_000, "Ada").await?;
    assert!(client.user(1_000).await?.is_some_and(|user| user.name == "Ada"));

    let is_missing = async |_| matches!(client.user(1_001).await, Ok(None));
    scene.report("a missing user", "users", PATIENT, is_missing).await;
    Ok(())
}

async fn one_huge_retry_after(scene: &Scene) -> Result<()> {
    scene.client.user(998).await?;
    scene.upstream.data().fault = Busy;
    assert!(scene.client.user(999).await.is_err());
    scene.upstream.data().fault = Healthy;
    let title = "new users after one huge Retry-After";
    scene.report(title, "users", PATIENT, async |id| has_user(&scene.client, id).await).await;
    Ok(())
}

async fn revoked_tokens(scene: &Scene, seconds: u64) -> Result<()> {
    scene.client.user(999).await?;
    let call = async |id: u64| {
        if id.is_multiple_of(5 * seconds) {
            scene.upstream.data().generation += 1;
        }
        has_user(&scene.client, id).await
    };
    scene.report(&format!("logins: a token is revoked every {seconds} s"), "token", PATIENT, call).await;
    Ok(())
}

async fn one_login_for_concurrent_refusals(scene: &Scene) -> Result<()> {
    scene.client.user(0).await?;
    scene.upstream.data().generation += 1;
    try_join_all((1..=100).map(|id| scene.client.user(id))).await?;
    assert_eq!(scene.requests("token"), 2);
    assert!(Client::user_cache().peek(&scene.client, 0).is_some(), "responses outlast their token");
    Ok(())
}

async fn logins(scene: &Scene, name: &str, fault: Fault) -> Result<()> {
    scene.client.user(999).await?;
    scene.upstream.data().fault = fault;
    let title = format!("logins: {name}");
    scene.report(&title, "token", PATIENT, async |id| has_user(&scene.client, id).await).await;
    Ok(())
}

/// The token is due for its renewal, and valid for nine more minutes.
async fn due_token(scene: &Scene, name: &str, fault: Fault) -> Result<()> {
    scene.client.user(999).await?;
    scene.after(Duration::from_mins(51), fault).await;
    let title = format!("logins: a due token, {name} at the login");
    scene.report(&title, "token", IMPATIENT, async |id| has_user(&scene.client, id).await).await;
    Ok(())
}

async fn restart_at_a_busy_server(scene: &Scene) -> Result<()> {
    scene.upstream.data().fault = Busy;
    let call = async |id| {
        if id == 150 {
            scene.upstream.data().fault = Healthy;
        }
        has_user(&scene.client, id).await
    };
    scene.report("logins: a restart during 30 s of 429", "token", PATIENT, call).await;
    Ok(())
}

async fn failed_write_in_an_outage(scene: &Scene) -> Result<()> {
    scene.client.user(7).await?;
    scene.after(TTL, DOWN).await;
    assert!(has_user(&scene.client, 7).await);
    assert!(scene.client.rename(7, "Ada").await.is_err());
    assert!(!has_user(&scene.client, 7).await);
    Ok(())
}

async fn token_that_is_about_to_expire(scene: &Scene) -> Result<()> {
    scene.upstream.data().expires_in = Some(20);
    scene.client.dated_token().await?;
    scene.client.dated_token().await?;
    assert_eq!(scene.requests("token"), 2);
    Ok(())
}

async fn dated_token(scene: &Scene) -> Result<()> {
    scene.upstream.data().expires_in = Some(55);
    let has_token = async |_| scene.client.dated_token().await.is_ok();
    scene.report("logins: a token expires after 55 s", "token", PATIENT, has_token).await;
    Ok(())
}

async fn dated_token_of_a_slow_provider(scene: &Scene) -> Result<()> {
    scene.after(Duration::ZERO, Slow).await;
    let has_token = async |_| scene.client.dated_token().await.is_ok();
    scene.report("logins: they take 3 s, callers wait 2 s", "token", IMPATIENT, has_token).await;
    Ok(())
}

async fn due_dated_token(scene: &Scene, name: &str, fault: Fault) -> Result<()> {
    scene.client.dated_token().await?;
    scene.after(Duration::from_mins(51), fault).await;
    let has_token = async |_| scene.client.dated_token().await.is_ok();
    scene.report(&format!("logins: a due dated token, {name}"), "token", IMPATIENT, has_token).await;
    Ok(())
}

async fn has_signing_key(client: &Client, id: &str) -> bool {
    matches!(client.signing_key(id).await, Ok(Some(_)))
}

/// Publishes the key `old`, and lets the client fetch it.
async fn use_old_key(scene: &Scene) -> Result<()> {
    scene.upstream.data().key_ids = vec![Some("old")];
    assert!(scene.client.signing_key("old").await?.is_some());
    Ok(())
}

/// The set changes right after a fetch, which is the worst moment.
async fn changed_keys(scene: &Scene, name: &str, ids: &[Option<&'static str>], used: &str) -> Result<()> {
    use_old_key(scene).await?;
    scene.upstream.data().key_ids = ids.to_vec();
    let title = format!("a signing key: {name}");
    scene.report(&title, "jwks", PATIENT, async |_| has_signing_key(&scene.client, used).await).await;
    Ok(())
}

async fn forged_key_ids(scene: &Scene) -> Result<()> {
    use_old_key(scene).await?;
    let call = async |number| has_signing_key(&scene.client, &format!("forged-{number}")).await;
    scene.report("a signing key: forged ids", "jwks", PATIENT, call).await;
    Ok(())
}

async fn key_set_among_many_users(scene: &Scene) -> Result<()> {
    use_old_key(scene).await?;
    scene.after(TTL, KeySetIsDown).await;
    let call = async |id| has_user(&scene.client, id).await && has_signing_key(&scene.client, "old").await;
    scene.report("a signing key: 500, a cache full of users", "jwks", PATIENT, call).await;
    Ok(())
}

async fn known_signing_key(scene: &Scene, name: &str, fault: Fault) -> Result<()> {
    use_old_key(scene).await?;
    scene.after(TTL, fault).await;
    let title = format!("a signing key: {name}");
    scene.report(&title, "jwks", IMPATIENT, async |_| has_signing_key(&scene.client, "old").await).await;
    Ok(())
}

async fn has_account(client: &Client, api_key: &str) -> bool {
    matches!(client.account(api_key).await, Ok(Some(_)))
}

async fn expired_api_key(scene: &Scene, name: &str, fault: Fault) -> Result<()> {
    scene.client.account("valid-7").await?;
    scene.after(TTL, fault).await;
    let title = format!("an expired API key: {name}");
    scene.report(&title, "accounts", IMPATIENT, async |_| has_account(&scene.client, "valid-7").await).await;
    Ok(())
}

async fn revoked_api_key_in_an_outage(scene: &Scene) -> Result<()> {
    scene.client.account("valid-7").await?;
    scene.after(TTL, DOWN).await;
    assert!(has_account(&scene.client, "valid-7").await);
    scene.client.forget("valid-7");
    assert!(!has_account(&scene.client, "valid-7").await);
    Ok(())
}

async fn new_api_key_at_a_slow_server(scene: &Scene) -> Result<()> {
    scene.upstream.data().fault = Slow;
    let title = "a new API key: answers take 3 s";
    scene.report(title, "accounts", IMPATIENT, async |_| has_account(&scene.client, "valid-7").await).await;
    Ok(())
}

async fn guessed_api_keys(scene: &Scene) -> Result<()> {
    for id in 0..50 {
        scene.client.account(&format!("valid-{id}")).await?;
    }
    for id in 0..500 {
        assert_eq!(scene.client.account(&format!("guess-{id}")).await?, None);
    }
    let call = async |number| has_account(&scene.client, &format!("valid-{}", number % 50)).await;
    scene.report("50 valid API keys after 500 guesses", "accounts", PATIENT, call).await;
    Ok(())
}
