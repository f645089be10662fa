//! The open batches of a function, and what a runner shares with its members.
//!
//! No user code runs under these locks: keys are only moved, and nobody is woken there.

use std::any::Any;
use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, AtomicUsize};

use event_listener::EventListener;
use foldhash::fast::RandomState;
use smol_str::SmolStr;
use tokio::sync::Semaphore;

use super::{Address, Reason};
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::{Arc, Event, Mutex, Ordering, PlainMutex};
use crate::engine::flights::Progress;
use crate::engine::{Claim, Engine};
use crate::load::bulk::Values;

/// Those of one function in one runtime. A generic function has one for each of its types.
#[derive(Debug, Default)]
pub(crate) struct Batchers(PlainMutex<Vec<Arc<dyn Any + Send + Sync>>>);

impl Batchers {
    pub(crate) fn get<K: Send + Sync + 'static, V: Send + Sync + 'static>(&self) -> Arc<Batcher<K, V>> {
        let mut all = self.0.lock();
        all.iter().find_map(|known| Arc::clone(known).downcast().ok()).unwrap_or_else(|| {
            let new =
                Arc::new(Batcher { probe: PlainMutex::new(None), groups: Mutex::new(HashMap::default()) });
            all.push(Arc::clone(&new) as _);
            new
        })
    }
}

/// The calls that may share a query.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Group {
    cache: usize,
    key_of_probe: SmolStr,
    reason: std::mem::Discriminant<Reason>,
    answers_peer: bool,
}

impl Group {
    pub(super) fn new(of_probe: &Address, reason: Reason, answers_peer: bool) -> Self {
        let (cache, key_of_probe) = (Arc::as_ptr(&of_probe.engine).addr(), of_probe.key.as_str().into());
        Self { cache, key_of_probe, reason: std::mem::discriminant(&reason), answers_peer }
    }
}

pub(crate) struct Batcher<K, V> {
    /// The first key since the function last had no batch.
    probe: PlainMutex<Option<Arc<K>>>,
    groups: Mutex<HashMap<Group, Batches<K, V>, RandomState>>,
}

/// The batches of one group.
struct Batches<K, V> {
    open: Option<Arc<Batch<K, V>>>,
    /// The runners that are collecting keys or running their query.
    runners: usize,
}

/// The keys of one caller, with their addresses.
pub(super) struct Member<K> {
    pub(super) keys: Arc<[(K, Address)]>,
    /// The one that stands for its loader. `None` if it bypasses the cache.
    pub(super) claim: Option<Arc<Claim>>,
    is_refused: AtomicBool,
}

pub(super) struct Batch<K, V> {
    /// That of the runner.
    pub(super) claim: Option<Arc<Claim>>,
    /// Shows whether the runner is still polled.
    pub(super) progress: Arc<Progress>,
    /// Without the runner. A caller that has left is known to nobody else.
    members: PlainMutex<Vec<Arc<Member<K>>>>,
    keys: AtomicUsize,
    is_full: AtomicBool,
    /// Tells the runner that the batch is full, or that another one has ended.
    pub(super) changed: Event,
    outcome: Mutex<Option<Outcome<K, V>>>,
    ended: Event,
}

pub(super) enum Role<K, V> {
    Runner(Arc<Batch<K, V>>),
    Member(Arc<Batch<K, V>>),
}

pub(super) enum Outcome<K, V> {
    Rows(Arc<Rows<K, V>>),
    /// Each caller repeats the query alone, when it has one of these turns.
    Failed(Arc<Semaphore>),
    Abandoned,
}

pub(super) struct Rows<K, V> {
    pub(super) values: Values<K, V>,
    /// The query has read something that only the runner may see.
    pub(super) are_private: bool,
}

impl<K, V> Batcher<K, V> {
    pub(super) fn probe(&self, key: &K) -> Arc<K>
    where
        K: Clone,
    {
        if let Some(probe) = &*self.probe.lock() {
            return Arc::clone(probe);
        }
        let key = Arc::new(key.clone());
        let probe = Arc::clone(self.probe.lock().get_or_insert_with(|| Arc::clone(&key)));
        drop(key);
        probe
    }

    /// Adds a caller to the open batch of its group, or opens one. A runner must [`leave`](Self::leave).
    pub(super) fn enter(&self, group: &Group, member: &Arc<Member<K>>, max_keys: usize) -> Role<K, V> {
        let mut groups = self.groups.lock();
        let batches = groups.entry(group.clone()).or_insert(Batches { open: None, runners: 0 });
        let mut full = batches.open.take_if(|open| open.keys() + member.keys.len() > max_keys);
        let role = if let Some(open) = batches.open.clone() {
            open.members.lock().push(Arc::clone(member));
            if open.keys.fetch_add(member.keys.len(), Ordering::Relaxed) + member.keys.len() == max_keys {
                full = batches.open.take();
            }
            Role::Member(open)
        } else {
            batches.runners += 1;
            Role::Runner(Arc::clone(batches.open.insert(Arc::new(Batch::new(member)))))
        };
        drop(groups);
        if let Some(full) = full {
            full.is_full.store(true, Ordering::Release);
            full.changed.notify(usize::MAX);
        }
        role
    }

    /// The other runners of the group.
    pub(super) fn others_running(&self, group: &Group) -> usize {
        self.groups.lock().get(group).map_or(0, |batches| batches.runners - 1)
    }

    /// Returns the members that still wait. No key is added afterwards: the query may begin before that key's
    /// last invalidation.
    pub(super) fn close(&self, group: &Group, batch: &Arc<Batch<K, V>>) -> Vec<Arc<Member<K>>> {
        if !planted(PlantedBug::KeyJoinsStartedBatch) {
            self.take_out(group, batch);
        }
        let mut members = std::mem::take(&mut *batch.members.lock());
        members.retain(|member| Arc::strong_count(member) > 1);
        members
    }

    /// Sends the members to another batch, unless this one has an outcome.
    pub(super) fn abandon(&self, group: &Group, batch: &Arc<Batch<K, V>>) {
        self.take_out(group, batch);
        batch.finish(Outcome::Abandoned);
    }

    /// The end of a runner, in whichever way.
    pub(super) fn leave(&self, group: &Group, batch: &Arc<Batch<K, V>>) {
        let mut groups = self.groups.lock();
        let batches = groups.get_mut(group).expect("a group stays while it has a runner");
        batches.open.take_if(|open| Arc::ptr_eq(open, batch));
        batches.runners -= 1;
        let next = batches.open.clone();
        if batches.runners == 0 {
            groups.remove(group);
        }
        let _probe = groups.is_empty().then(|| self.probe.lock().take());
        drop(groups);
        batch.finish(Outcome::Abandoned);
        if let Some(next) = next {
            next.changed.notify(usize::MAX);
        }
    }

    fn take_out(&self, group: &Group, batch: &Arc<Batch<K, V>>) {
        if let Some(batches) = self.groups.lock().get_mut(group) {
            batches.open.take_if(|open| Arc::ptr_eq(open, batch));
        }
    }
}

impl<K> Member<K> {
    /// `keys` is not empty.
    pub(super) fn new(keys: Arc<[(K, Address)]>, claim: Option<Arc<Claim>>) -> Self {
        Self { keys, claim, is_refused: AtomicBool::new(false) }
    }

    pub(super) fn engine(&self) -> &Engine {
        &self.keys[0].1.engine
    }

    pub(super) fn is_refused(&self) -> bool {
        self.is_refused.load(Ordering::Acquire)
    }
}

/// The same caller, for another batch.
impl<K> Clone for Member<K> {
    fn clone(&self) -> Self {
        Self::new(Arc::clone(&self.keys), self.claim.clone())
    }
}

impl<K, V> Batch<K, V> {
    fn new(runner: &Member<K>) -> Self {
        Self {
            claim: runner.claim.clone(),
            progress: Arc::default(),
            members: PlainMutex::default(),
            keys: runner.keys.len().into(),
            is_full: AtomicBool::new(false),
            changed: Event::new(),
            outcome: Mutex::new(None),
            ended: Event::new(),
        }
    }

    pub(super) fn keys(&self) -> usize {
        self.keys.load(Ordering::Relaxed)
    }

    pub(super) fn is_full(&self) -> bool {
        self.is_full.load(Ordering::Acquire)
    }

    /// Only the first outcome counts.
    pub(super) fn finish(&self, outcome: Outcome<K, V>) {
        let mut known = self.outcome.lock();
        if known.is_none() {
            *known = Some(outcome);
            drop(known);
            self.ended.notify(usize::MAX);
        }
    }

    /// Sends members to another batch. Call it before the outcome is published.
    pub(super) fn refuse(&self, members: &[Arc<Member<K>>]) {
        for member in members {
            member.is_refused.store(true, Ordering::Release);
        }
        if !members.is_empty() {
            self.ended.notify(usize::MAX);
        }
    }

    pub(super) async fn outcome(&self, member: &Member<K>) -> Outcome<K, V> {
        // A listener allocates, so it is made only for a wait.
        let mut ended: Option<EventListener> = None;
        loop {
            match &*self.outcome.lock() {
                _ if member.is_refused() => return Outcome::Abandoned,
                Some(Outcome::Rows(rows)) => return Outcome::Rows(Arc::clone(rows)),
                Some(Outcome::Failed(turns)) => return Outcome::Failed(Arc::clone(turns)),
                Some(Outcome::Abandoned) => return Outcome::Abandoned,
                None => {}
            }
            match ended.take() {
                Some(ended) => ended.await,
                None => ended = Some(self.ended.listen()),
            }
        }
    }
}
