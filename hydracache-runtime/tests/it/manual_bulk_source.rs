//! A data source for bulk loads that answers when the test tells it to.

use std::collections::{HashMap, VecDeque};
use std::io;
use std::sync::{Arc, Mutex, MutexGuard};

use hydracache_runtime::{CacheResult, HydraCache};
use tokio::sync::oneshot;

use crate::support::tagged;

pub(crate) type Key = &'static str;

#[derive(Debug)]
enum Answer {
    Rows(Vec<(Key, u32)>),
    Failure,
    Panic,
}

#[derive(Debug, Default)]
struct State {
    requested: Vec<Vec<Key>>,
    waiting: VecDeque<oneshot::Sender<Answer>>,
}

/// A data source whose bulk loads wait until the test answers them, in their order.
#[derive(Debug, Clone, Default)]
pub(crate) struct ManualBulkSource(Arc<Mutex<State>>);

impl ManualBulkSource {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap()
    }

    fn load(
        &self,
        keys: Vec<Key>,
    ) -> impl Future<Output = io::Result<Vec<(Key, u32)>>> + Send + 'static + use<> {
        let (sender, receiver) = oneshot::channel();
        let mut state = self.state();
        state.requested.push(keys);
        state.waiting.push_back(sender);
        async move {
            match receiver.await.expect("the test answers the load") {
                Answer::Rows(rows) => Ok(rows),
                Answer::Failure => Err(io::Error::other("the source failed")),
                Answer::Panic => panic!("this loader panics for the test"),
            }
        }
    }

    /// A bulk call that loads from this source, with the tag `t`.
    pub(crate) async fn call(&self, cache: &HydraCache, keys: &[Key]) -> CacheResult<HashMap<Key, u32>> {
        cache.get_many_or_load(keys.iter().copied(), tagged("t").adopt(), |missing| self.load(missing)).await
    }

    /// The requested keys of each load.
    pub(crate) fn requested(&self) -> Vec<Vec<Key>> {
        self.state().requested.clone()
    }

    #[track_caller]
    fn send_answer(&self, answer: Answer) {
        let oldest = self.state().waiting.pop_front();
        oldest.expect("a load is waiting").send(answer).expect("the load is still running");
    }

    #[track_caller]
    pub(crate) fn answer(&self, rows: &[(Key, u32)]) {
        self.send_answer(Answer::Rows(rows.to_vec()));
    }

    #[track_caller]
    pub(crate) fn fail(&self) {
        self.send_answer(Answer::Failure);
    }

    #[track_caller]
    pub(crate) fn panic(&self) {
        self.send_answer(Answer::Panic);
    }
}

/// A row for each key.
pub(crate) fn rows(keys: Vec<Key>) -> Vec<(Key, u32)> {
    keys.into_iter().zip(1..).collect()
}
