//! The actions that change a cache or the source.

use anyhow::{Context as _, Result, ensure};
use hydracache::bus::CacheInvalidation;
use hydracache::{CacheOptions, CacheResult, ErrorKind, HydraCache};

use super::player::{Player, event};
use super::report::Answer;
use crate::document::{Action, Kind, Step, word};
use crate::kit::lock;
use crate::world::{Event, Lane, PAUSE};

/// How often a cache is flooded with other keys, each time with more, to evict its entries.
const FLOODS: u64 = 10;

impl Player {
    pub(super) async fn put(&self, step: &Step) -> Result<()> {
        let (who, key, value) = (step.caller(), step.key(), step.value());
        let options = step.options(&self.world.plan.setup).entry(step.tags());
        self.node(step)?.cache.put(key, Some(value.to_owned()), options).await?;
        lock(&self.world.timeline).watch(key, key, self.world.source.row(key).map(|_| key));
        let why = format!("{who} stores “{value}” under `{key}`, without asking the source.");
        self.world.record(event(step, Kind::CachePut, &format!("stores “{value}”"), why));
        Ok(())
    }

    pub(super) async fn write(&self, step: &Step) -> Result<()> {
        let (who, key, value) = (step.caller(), step.key(), step.value());
        let transaction = self.transactions.borrow_mut().remove(who);
        let place = if let Some(mut transaction) = transaction {
            transaction.write(key, value).await?;
            self.transactions.borrow_mut().insert(who.to_owned(), transaction);
            "in the transaction, where nobody else sees it yet"
        } else {
            self.world.write(key, value).await?;
            "in the source, which no cache notices by itself"
        };
        lock(&self.world.timeline).watch_row(key);
        self.world.record(event(
            step,
            Kind::Write,
            &format!("sets “{value}”"),
            format!("{who} sets `{key}` to “{value}” {place}."),
        ));
        Ok(())
    }

    pub(super) async fn invalidate(&self, step: &Step) -> Result<Answer> {
        let (who, node) = (step.caller(), self.node(step)?);
        let (what, text) = match (&step.key, &step.tag) {
            (Some(key), _) => (CacheInvalidation::Key(node.stored_key(key, step.via())), format!("`{key}`")),
            (_, Some(tag)) => {
                (CacheInvalidation::Tag(tag.clone()), format!("everything with the tag `{tag}`"))
            }
            _ => (CacheInvalidation::Flush, "everything".to_owned()),
        };
        if let Some(transaction) = self.transactions.borrow().get(who) {
            transaction.invalidates(&node.cache, what);
            let why = format!("The transaction notes that it must invalidate {text} if it commits.");
            self.world.record(event(step, Kind::Transaction, "noted", why));
            return Ok(Answer::default());
        }
        if self.world.cluster().is_ok() {
            return self.invalidate_in_cluster(step, &what, &text).await;
        }
        let answer = apply(&node.cache, &what).await?;
        let is_in_vain = answer.found == Some(false);
        let remark = if is_in_vain {
            ", but there is no entry to remove right now. A load that the cache runs itself is now out of \
             date; one by hand never hears of it"
        } else {
            ""
        };
        let why = format!("{who} invalidates {text}, which tells the cache to forget it{remark}.");
        self.world.record(event(step, Kind::Invalidation, "invalidates", why));
        Ok(answer)
    }

    async fn invalidate_in_cluster(
        &self,
        step: &Step,
        what: &CacheInvalidation,
        text: &str,
    ) -> Result<Answer> {
        let why = format!("{} invalidates {text}, and waits until that holds on every node.", step.caller());
        let since = Some(self.world.record(event(step, Kind::InvalidationStarted, "invalidates", why)));
        let (node, cluster) = (self.node(step)?, self.world.cluster()?);
        let answer = loop {
            let error = match apply(&node.cache, what).await {
                Ok(answer) => break answer,
                Err(error) => error,
            };
            if error.kind() != ErrorKind::NotConfirmed || !cluster.can_confirm_for(&node.name) {
                let why = format!("The invalidation fails: {error}.");
                self.world.record(Event { since, ..event(step, Kind::Error, "error", why) });
                return Err(error.into());
            }
            // It fails during a long election, and is safe to repeat.
            tokio::time::sleep(PAUSE).await;
        };
        let why = "The invalidation is final: each node has confirmed it, or its lease has run out.";
        self.world.record(Event { since, ..event(step, Kind::Invalidation, "final", why.to_owned()) });
        Ok(answer)
    }

    /// Lets popular keys push out all entries, so that the outcome does not depend on the eviction policy.
    pub(super) async fn evict(&self, step: &Step) -> Result<()> {
        let (node, before) = (self.node(step)?, self.world.counters());
        let own_entries = async || {
            let found = node.cache.diagnostics().await;
            found.live_entries + found.stale_entries
        };
        let (entries, capacity) = (own_entries().await, self.world.plan.setup.capacity);
        for flood in 1..=FLOODS {
            if own_entries().await == 0 {
                break;
            }
            let others = || (0..capacity * 2 * flood).map(|number| format!("other key {flood}.{number}"));
            for other in others() {
                node.cache.put(&other, (), CacheOptions::new()).await?;
                for _ in 0..3 {
                    node.cache.get::<()>(&other).await?;
                }
            }
            for other in others() {
                node.cache.remove(other).await?;
            }
        }
        // The other keys are no part of the scenario.
        self.world
            .correct(self.world.counters_since(&before).into_iter().map(|(name, count)| (name, -count)));
        ensure!(own_entries().await == 0, "the cache keeps its entries; lower the `capacity`");
        self.world.correct([("evictions".to_owned(), entries.cast_signed())]);
        let why = "Other keys fill the cache, so it evicts its entries to make room.";
        self.world.record(Event::new(Kind::Eviction, Lane::Node(node.name.clone()), "evict", why));
        Ok(())
    }

    pub(super) async fn begin(&self, step: &Step) -> Result<()> {
        let (who, table) = (step.caller(), self.world.table.as_ref().context("there is no database")?);
        ensure!(!self.transactions.borrow().contains_key(who), "{who} must `commit` or `rollback` first");
        let transaction = table.begin(&self.node(step)?.cache).await?;
        self.transactions.borrow_mut().insert(who.to_owned(), transaction);
        self.world.record(event(step, Kind::Transaction, "begin", format!("{who} begins a transaction.")));
        Ok(())
    }

    pub(super) async fn end_transaction(&self, step: &Step) -> Result<()> {
        let who = step.caller();
        let transaction = self.transactions.borrow_mut().remove(who);
        let transaction = transaction.with_context(|| format!("{who} must `begin` a transaction first"))?;
        let (kind, what) = if step.action == Action::Commit {
            transaction.commit(&self.world.source).await?;
            (Kind::Invalidation, "commits: the change becomes visible, and then the noted invalidations run")
        } else {
            transaction.roll_back().await?;
            (Kind::Transaction, "rolls back: the source is unchanged, so the cache keeps its entries")
        };
        self.world.record(event(step, kind, &word(step.action), format!("{who} {what}.")));
        Ok(())
    }
}

/// For a key, the answer is whether it had an entry.
async fn apply(cache: &HydraCache, what: &CacheInvalidation) -> CacheResult<Answer> {
    match what {
        CacheInvalidation::Key(key) => return cache.invalidate_key(key).await.map(Answer::found),
        CacheInvalidation::Tag(tag) => cache.invalidate_tag(tag).await?,
        _ => cache.flush().await?,
    }
    Ok(Answer::default())
}
