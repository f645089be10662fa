//! One read of one caller, with its marks on the timeline.

use std::cell::Cell;
use std::sync::Arc;

use anyhow::Result;
use hydracache::{CacheOptions, Cached, Source};
use tokio::time::Instant;

use super::player::{Player, event};
use super::report::Answer;
use super::sentences;
use crate::document::{Kind, Link, Step, Via};
use crate::kit::{Row, lock, traced};
use crate::world::{Event, Load, NAMESPACE, Node, World, double, read_row};

/// A value, and where it came from.
type Found = (Row, &'static str);

struct Read<'a> {
    world: &'a World,
    node: Arc<Node>,
    step: &'a Step,
    key: &'a str,
    stored_key: String,
    /// The row that the answer should equal. `None` if the answer is computed or given.
    row: Option<&'a str>,
    row_at_start: Row,
    is_first_after_reset: bool,
    crowd: usize,
    began: Instant,
    /// The event with which it began to wait.
    since: Cell<Option<usize>>,
}

impl Player {
    pub(super) async fn read(&self, step: &Step, key: &str, crowd: usize) -> Result<Answer> {
        let read = self.begin_read(step, key, crowd)?;
        read.end(Box::pin(read.find()).await)
    }

    pub(super) async fn get(&self, step: &Step, crowd: usize) -> Result<Answer> {
        let read = self.begin_read(step, step.key(), crowd)?;
        if let Some(cached) = read.node.cache.fetch(&read.stored_key).await? {
            return read.end(Ok(found(cached)));
        }
        read.record_miss();
        Ok(Answer::default())
    }

    fn begin_read<'a>(&'a self, step: &'a Step, key: &'a str, crowd: usize) -> Result<Read<'a>> {
        let (world, node) = (&*self.world, self.node(step)?);
        let (stored_key, row) = (node.stored_key(key, step.via()), step.row.as_deref().unwrap_or(key));
        let row_at_start = world.source.row(row);
        let is_of_source = step.value.is_none() && step.via() != Via::Double;
        let row = is_of_source.then_some(row);
        let is_first_after_reset = lock(&world.timeline).has_forgotten(&stored_key);
        lock(&world.timeline).watch(&stored_key, key, row);
        let (began, since) = (Instant::now(), Cell::default());
        Ok(Read {
            world,
            node,
            step,
            key,
            stored_key,
            row,
            row_at_start,
            is_first_after_reset,
            crowd,
            began,
            since,
        })
    }
}

impl Read<'_> {
    async fn find(&self) -> Result<Found> {
        let Node { cache, functions, loader, name, .. } = &*self.node;
        let (key, options) = (self.key, self.step.options(&self.world.plan.setup));
        let (entry, load) = (options.entry(self.step.tags()), || self.load());
        let (value, source) = match (self.step.via(), options.refresh()) {
            (Via::Cache, None) => self.trace(cache.get_or_load_optional(key, entry, load)).await,
            (Via::Cache, Some(refresh)) => {
                self.trace(cache.get_or_load_with_refresh(key, entry, refresh, load)).await
            }
            (Via::Typed, refresh) => {
                let (typed, refresh) = (cache.typed::<Row>(NAMESPACE), refresh.unwrap_or_default());
                self.trace(typed.get_or_load_with_refresh(key, entry, refresh, load)).await
            }
            (Via::Hand, _) => return self.manual(entry).await,
            (Via::Function, _) => {
                return Ok(found(self.trace(functions.scope(read_row::fetch(loader, key))).await.0?));
            }
            (Via::Double, _) => return Ok(found(functions.scope(double::fetch(loader, key.parse()?)).await)),
            (Via::Router | Via::ReadThrough | Via::OwnerLoad, _) => {
                return self.trace(self.world.peers()?.read(name, key, self.step, entry)).await.0;
            }
        };
        Ok((value?, source))
    }

    /// What people write when they have only a map: look, load, store.
    async fn manual(&self, options: CacheOptions) -> Result<Found> {
        if let Some(cached) = self.node.cache.fetch(self.key).await? {
            return Ok(found(cached));
        }
        self.record_miss();
        let row = self.load().await.map_err(anyhow::Error::msg)?;
        self.world.record_arrival();
        self.node.cache.put(self.key, row.clone(), options).await?;
        Ok((row, "loader"))
    }

    fn load(&self) -> impl Future<Output = Result<Row, String>> + use<> {
        let row = self.row.unwrap_or(self.key).to_owned();
        self.node.loader.load(Load { row, value: self.step.value.clone(), crowd: Some(self.crowd) })
    }

    async fn trace<T>(&self, read: impl Future<Output = T>) -> (T, &'static str) {
        traced(&self.node.cache, read, |loads| if loads { self.record_miss() } else { self.record_wait() })
            .await
    }

    fn record_miss(&self) {
        let at = self.world.record(self.event(Kind::CacheMiss, "miss", String::new()));
        self.since.set(Some(at));
        // One explanation serves the whole crowd.
        if lock(&self.world.timeline).events[at].why.is_empty() {
            let reason = if self.world.cluster().is_ok_and(|cluster| !cluster.has_lease(&self.node.name)) {
                Some("no_lease".to_owned())
            } else if self.is_first_after_reset {
                None
            } else {
                self.node.reason_of_miss(&self.stored_key, &self.world.plan.outside)
            };
            let why = sentences::miss(self.step.caller(), self.key, reason.as_deref());
            lock(&self.world.timeline).events[at].why = why;
        }
    }

    fn record_wait(&self) {
        let what = match (self.world.plan.setup.link, self.step.via()) {
            (Link::Redis, _) => "has no usable copy in memory, so the node asks Redis",
            (Link::Cluster, Via::Function) | (_, Via::Router | Via::ReadThrough | Via::OwnerLoad) => {
                "waits for the one node that owns this key"
            }
            _ => "waits for the load that is already running, instead of starting another",
        };
        let why = format!("{} asks for `{}` and {what}.", self.step.caller(), self.key);
        self.since.set(Some(self.world.record(self.event(Kind::Wait, "waits", why))));
    }

    fn end(&self, found: Result<Found>) -> Result<Answer> {
        let duration = self.began.elapsed().as_secs_f64() * 1000.0;
        let event = match &found {
            Ok((value, source)) => self.answer(value.as_deref(), source),
            Err(error) => {
                self.event(Kind::Error, "error", format!("{} gets an error: {error}.", self.step.caller()))
            }
        };
        self.world.record(Event { since: self.since.get(), duration_ms: Some(duration), ..event });
        lock(&self.world.timeline).latencies.push(duration);
        found.map(|(value, source)| Answer { value, source: Some(source), ..Answer::default() })
    }

    fn answer(&self, value: Option<&str>, source: &str) -> Event {
        let other = self.row.and_then(|row| self.world.source.row(row)).filter(|now| Some(&**now) != value);
        let outdated = other.is_some() && self.row_at_start.as_deref() != value;
        let kind = match source {
            "cache" => Kind::CacheHit,
            "stale" => Kind::StaleServed,
            _ => Kind::Answer,
        };
        let why = sentences::answer(self.step, value, source, other.as_deref(), outdated);
        let label = sentences::label(self.step, value, source);
        Event { source: Some(source.to_owned()), outdated, ..self.event(kind, &label, why) }
    }

    fn event(&self, kind: Kind, label: &str, why: String) -> Event {
        Event {
            key: Some(self.key.to_owned()),
            crowd: Some(self.crowd),
            ..event(self.step, kind, label, why)
        }
    }
}

fn found(cached: Cached<Row>) -> Found {
    let source = match cached.source {
        Source::Hit => "cache",
        Source::Joined => "joined",
        Source::Tier => "tier",
        Source::Owner => "owner",
        Source::Stale => "stale",
        _ => "loader",
    };
    (cached.value, source)
}
