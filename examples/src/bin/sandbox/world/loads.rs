//! The way from a node to the source and back, and the annotated functions.

use std::sync::{Arc, Weak};

use hydracache::cached;

use super::{Event, Lane, World, quoted};
use crate::document::Kind;
use crate::kit::{Row, lock};

/// `via: function`. In a cluster, the owner of the key runs it.
#[cached(name = "rows", key = "{key}", skip(source), loader)]
pub(crate) async fn read_row(source: &Loader, key: &str) -> Result<Option<String>, std::io::Error> {
    source.count_function();
    source.load(Load::of(key)).await.map_err(std::io::Error::other)
}

/// `via: double`: a function without a source.
#[cached(name = "double", skip(counter))]
pub(crate) async fn double(counter: &Loader, input: i64) -> Option<String> {
    counter.count_function();
    Some((i128::from(input) * 2).to_string())
}

#[derive(Clone, Default)]
pub(crate) struct Load {
    pub(crate) row: String,
    /// The answer, in place of the row.
    pub(crate) value: Option<String>,
    pub(crate) crowd: Option<usize>,
}

impl Load {
    pub(super) fn of(row: &str) -> Self {
        Self { row: row.to_owned(), ..Self::default() }
    }
}

/// The connection of a node to the source.
pub(crate) struct Loader {
    pub(super) world: Weak<World>,
    pub(super) node: String,
}

impl Loader {
    pub(crate) fn load(&self, load: Load) -> impl Future<Output = Result<Row, String>> + use<> {
        let (world, node) = (self.world.upgrade(), self.node.clone());
        async move {
            let world = world.ok_or("the scenario has ended")?;
            // The caller records its miss first.
            tokio::task::yield_now().await;
            Trip { world, node, load, since: None }.run().await
        }
    }

    fn count_function(&self) {
        if let Some(world) = self.world.upgrade() {
            world.correct([("function-calls".to_owned(), 1)]);
        }
    }
}

struct Trip {
    world: Arc<World>,
    node: String,
    load: Load,
    /// The event of its start, until it finishes.
    since: Option<usize>,
}

impl Trip {
    async fn run(mut self) -> Result<Row, String> {
        let (world, key) = (Arc::clone(&self.world), &self.load.row);
        let row = match (&self.load.value, &world.table) {
            (Some(value), _) => Some(value.clone()),
            (None, Some(table)) => table.read(key).await.map_err(|error| error.to_string())?,
            (None, None) => world.source.row(key),
        };
        let value = quoted(row.as_deref());
        let load = if self.is_refresh() { "To renew the entry, a load in the background" } else { "A load" };
        let why = format!("{load} asks the source for `{key}`, which is {value} at this moment.");
        let label = if *world.source.state().hangs.borrow() { "asks" } else { &format!("reads {value}") };
        self.since = Some(world.record(self.event(Kind::LoadStarted, label, why)));
        let delivered = world.source.clone().deliver(row).await;
        if delivered.is_ok() {
            let event = self.event(
                Kind::CacheLoad,
                &format!("{value} arrives"),
                format!("The load comes back with {value}."),
            );
            world.record_arrival();
            let arrival =
                Arrival { event, value, discards: world.discards(&self.node), node: self.node.clone() };
            lock(&world.timeline).arrival = Some(arrival);
            tokio::spawn(async move { world.record_arrival() });
        } else {
            let why = "The source answers with an error, so there is nothing to store.";
            world.record(self.event(Kind::LoadFailed, "failed", why.to_owned()));
        }
        delivered
    }

    /// Whether the caller that started it already has an answer from the cache.
    fn is_refresh(&self) -> bool {
        let timeline = lock(&self.world.timeline);
        let is_of_caller = |event: &&Event| event.crowd.is_some() && event.crowd == self.load.crowd;
        timeline.events.iter().rfind(is_of_caller).is_some_and(|event| {
            matches!(event.kind, Kind::CacheHit | Kind::StaleServed)
                && event.key.as_ref() == Some(&self.load.row)
        })
    }

    fn event(&mut self, kind: Kind, label: &str, why: String) -> Event {
        Event {
            since: self.since.take(),
            key: Some(self.load.row.clone()),
            crowd: self.load.crowd,
            ..Event::new(kind, Lane::Node(self.node.clone()), label, why)
        }
    }
}

impl Drop for Trip {
    fn drop(&mut self) {
        if self.since.is_some() {
            let why = "The load is given up, because the source has not answered in time.";
            let event = self.event(Kind::LoadFailed, "given up", why.to_owned());
            self.world.record(event);
        }
    }
}

/// A load that has returned. It is recorded a moment later, when the cache has kept or discarded its value.
pub(super) struct Arrival {
    event: Event,
    value: String,
    node: String,
    discards: u64,
}

impl World {
    pub(crate) fn record_arrival(&self) {
        let Some(Arrival { mut event, value, node, discards }) = lock(&self.timeline).arrival.take() else {
            return;
        };
        if self.discards(&node) > discards {
            event.why = format!(
                "The load comes back with {value}, but the key was invalidated or replaced meanwhile: \
                 the value may be old, so the cache does not store it. Only callers who have already asked get it."
            );
            (event.kind, event.label) = (Kind::LoadDiscarded, format!("{value} discarded"));
        }
        self.record(event);
    }

    fn discards(&self, node: &str) -> u64 {
        self.node(node).map_or(0, |node| node.cache.stats().stale_discards)
    }
}
