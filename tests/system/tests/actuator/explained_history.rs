//! Seeded histories of calls, writes, expiries and evictions. Each fact of `explain` must have happened.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::Duration;

use hydracache::testing::ManualClock;
use hydracache::{HydraCache, Runtime, cached, invalidates};
use serde_json::Value;
use test_tools::random::Random;

use super::client::{Client, Shelf};

const TTL_S: u64 = 20;
const IDS: u64 = 5;

thread_local! {
    /// The keys whose bodies have run in the current step.
    static LOADED: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

#[cached(name = "history.part", key = "part:{id}", tags = [format!("lot:{}", id % 2)], ttl = "20s")]
fn part(id: u64) -> u64 {
    LOADED.with_borrow_mut(|all| all.push(format!("part:{id}")));
    id
}

#[cached(name = "history.label", key = "label:{id}", ttl = "1h")]
fn label(id: u64) -> u64 {
    LOADED.with_borrow_mut(|all| all.push(format!("label:{id}")));
    part(id)
}

#[invalidates(tags = ["lot:{lot}"])]
fn replace_lot(lot: u64) {}

#[invalidates(part(id))]
fn replace_part(id: u64) {}

/// What has really happened to the latest value of a key. Times are in seconds.
#[derive(Debug, Default)]
struct Life {
    loaded_at: u64,
    hits: u64,
    /// The writes since then that concern it, with their times.
    writes: Vec<(u64, &'static str)>,
    /// Why it was no longer returned.
    ended: Option<&'static str>,
}

#[derive(Default)]
struct Truth {
    now: u64,
    lives: BTreeMap<String, Life>,
    /// The latest write of each tag.
    tags: BTreeMap<String, u64>,
}

fn id_of(key: &str) -> u64 {
    key.split_once(':').unwrap().1.parse().unwrap()
}

fn is_cached(key: &str) -> bool {
    let peek = if key.starts_with("part") { part::peek(id_of(key)) } else { label::peek(id_of(key)) };
    peek.is_some()
}

impl Truth {
    fn step(&mut self, random: &mut Random) {
        let id = random.next() % IDS;
        match random.next() % 10 {
            0 => {
                replace_lot(id % 2);
                self.tags.insert(format!("lot:{}", id % 2), self.now);
                self.wrote("explained_history::replace_lot", |other| other % 2 == id % 2);
            }
            1 => {
                replace_part(id);
                self.wrote("explained_history::replace_part", |other| other == id);
            }
            2..=6 => self.call("part", id, part),
            _ => self.call("label", id, label),
        }
    }

    fn wrote(&mut self, function: &'static str, concerns: impl Fn(u64) -> bool) {
        for (_, life) in self.lives.iter_mut().filter(|(key, _)| concerns(id_of(key))) {
            life.writes.push((self.now, function));
        }
    }

    fn call(&mut self, name: &str, id: u64, function: fn(u64) -> u64) {
        function(id);
        let loaded = LOADED.take();
        let mut called = vec![format!("{name}:{id}")];
        if name == "label" && !loaded.is_empty() {
            called.push(format!("part:{id}"));
        }
        for key in called {
            if loaded.contains(&key) {
                self.lives.insert(key, Life { loaded_at: self.now, ..Life::default() });
            } else {
                self.lives.get_mut(&key).unwrap().hits += 1;
            }
        }
    }

    /// Finds the values that have just ended, and why.
    fn notice_ends(&mut self) {
        for (key, life) in self.lives.iter_mut().filter(|(key, life)| life.ended.is_none() && !is_cached(key))
        {
            let has_expired = key.starts_with("part") && self.now - life.loaded_at >= TTL_S;
            life.ended = Some(match (life.writes.is_empty(), has_expired) {
                (false, _) => "invalidated",
                (true, true) => "expired",
                (true, false) => "evicted",
            });
        }
    }

    /// Compares an explanation with the truth. Returns the kinds of facts that it had.
    fn compare(&self, key: &str, found: &Value) -> Vec<String> {
        let second_of =
            |time: &Value| self.now - (found["now"].as_u64().unwrap() - time.as_u64().unwrap()) / 1_000;
        let (name, id) = key.split_once(':').unwrap();
        assert_eq!((&found["key"], &found["function"]), (&key.into(), &format!("history.{name}").into()));
        let Some(life) = self.lives.get(key) else {
            assert!(found["state"] == "missing" && found["reason"].is_null() && found["entry"].is_null());
            return vec!["no record".to_owned()];
        };
        let mut facts = Vec::new();
        assert_eq!(found["state"], if life.ended.is_none() { "fresh" } else { "missing" });
        if let Some(reason) = found["reason"].as_str() {
            // A write also reaches an expired entry that is still in the store.
            let is_both = life.ended == Some("expired") && reason == "invalidated" && !life.writes.is_empty();
            assert!(life.ended == Some(reason) || is_both);
            facts.push(reason.to_owned());
        }
        if let Some(entry) = found["entry"].as_object() {
            assert_eq!(second_of(&entry["stored_at"]), life.loaded_at);
            assert!(entry["hits"].as_u64().unwrap() <= life.hits);
            let fresh_for = entry["fresh_until"].as_u64().unwrap() - entry["stored_at"].as_u64().unwrap();
            assert_eq!(fresh_for, found["ttl_ms"]);
        }
        if let Some(cause) = found["removed_by"].as_object() {
            let write = (second_of(&cause["at"]), cause["function"].as_str().unwrap());
            assert!(life.writes.contains(&write) && found["reason"] == "invalidated");
            facts.push(format!("{name} removed by {}", cause["scope"].as_str().unwrap()));
        }
        if let Some(miss) = found["last_miss"].as_object() {
            assert!(second_of(&miss["at"]) <= life.loaded_at);
        }
        assert!(
            found["expired_by"].is_null() && found["last_failure"].is_null() && found["unused"].is_null()
        );
        for tag in found["tags"].as_array().unwrap() {
            let text = format!("lot:{}", id_of(key) % 2);
            assert!(tag["tag"] == text && tag["inherited"] == (name == "label"));
            assert!(tag["invalidated_at"].is_null() || second_of(&tag["invalidated_at"]) == self.tags[&text]);
        }
        if life.ended.is_none() {
            let inner: Vec<_> =
                found["inner"].as_array().unwrap().iter().map(|one| one["key"].clone()).collect();
            assert_eq!(inner, Vec::from_iter((name == "label").then(|| format!("part:{id}"))));
            assert_eq!(found["tags"].as_array().unwrap().len(), 1);
        }
        facts
    }
}

/// Prints the case if an assertion fails.
struct Case<'a>(u64, &'a Value, Option<&'a Life>);

impl Drop for Case<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("seed {}: {:#}\nreally: {:?}", self.0, self.1, self.2);
        }
    }
}

#[tokio::test]
async fn each_fact_of_an_explanation_has_happened() {
    let mut seen = Vec::new();
    for seed in 0..4 {
        let clock = ManualClock::new();
        let cache = HydraCache::local().name("main").max_capacity(6).jitter(0).clock(clock.clone());
        let shelf = Shelf { runtime: Runtime::builder().cache(cache).build().unwrap(), clock };
        let test = async |client: Client| {
            let mut random = Random::new(seed);
            let mut truth = Truth::default();
            for _ in 0..300 {
                let seconds = if random.chance(50) { 12 } else { 1 };
                shelf.wait(Duration::from_secs(seconds));
                truth.now += seconds;
                truth.notice_ends();
                truth.step(&mut random);
                truth.notice_ends();
                if random.chance(300) {
                    shelf.runtime.default_cache().sweep();
                }
                let key = format!("{}:{}", random.pick(&["part", "label"]), random.next() % IDS);
                let found = client.get(&format!("/caches/main/explain?key={key}")).await;
                let _case = Case(seed, &found, truth.lives.get(&key));
                seen.extend(truth.compare(&key, &found));
            }
        };
        shelf.with(test).await;
    }
    let causes =
        ["part removed by tag", "part removed by key", "label removed by tag", "label removed by key"];
    for fact in ["no record", "expired", "evicted", "invalidated"].into_iter().chain(causes) {
        assert!(seen.iter().any(|seen| seen == fact), "no history had `{fact}`");
    }
}
