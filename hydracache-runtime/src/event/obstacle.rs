//! [`Obstacle`]: a lasting reason why values are not stored or not shared.

use crate::base::sync::PlainMutex;

/// The most obstacles that are remembered for one function, or for the direct calls of one cache.
const REMEMBERED: usize = 32;

/// A lasting reason why values are not stored or not shared. Each has a counter and a fix.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Obstacle {
    InvalidCall,
    NotStored,
    ExpiresWhileLoading,
    NotEncoded,
    NoSerde,
    NoWeight,
    NotDecoded,
    InnerValues,
    EveryTag,
    Followed,
    NameCollision,
    Arguments,
    InvalidatesItself,
    LargeRecursion,
    LostContext,
    MayBeTransaction,
    UnknownCondition,
    UnaskedKey,
    WaitTimeout,
    ExtraLoads,
    TwoBodies,
    Unverified,
    OversizedBatch,
}

impl Obstacle {
    /// Its name in reports, its effect, and the fix. Backticks mark code.
    #[allow(clippy::too_many_lines, reason = "a table with one row for each obstacle")]
    pub(crate) fn facts(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::InvalidCall => (
                "bypassed",
                "the call bypasses the cache",
                "Correct the key, the tags or the options of the call",
            ),
            Self::NotStored => (
                "not_stored",
                "a loaded value is not stored",
                "If the value cannot be changed like that, cache smaller parts of it",
            ),
            Self::ExpiresWhileLoading => (
                "expires_while_loading",
                "a load took longer than the time to live of its value, so the value is never returned from the cache",
                "Use a longer time to live, or state one if the value inherits it",
            ),
            Self::NotEncoded => (
                "not_shared",
                "a value stays in the memory of this process",
                "Cache a type that serde writes and reads back whole. If a skipped or masked field does not matter, write a \
                 `PartialEq` that ignores it. To accept this, add `memory_only`",
            ),
            Self::NoSerde => (
                "no_serde",
                "the values of a function stay out of the second tier",
                "Derive both traits, or add them to the bounds of a generic type. For an `Arc`, enable the feature `rc` of serde. \
                 To accept this, add `memory_only`",
            ),
            Self::NoWeight => (
                "no_weight",
                "a loaded value is not stored",
                "State its bytes, as in `weight = |value| value.len() as u32`, or derive serde's traits for its type. \
                 In a generic function, add them to the bounds",
            ),
            Self::NotDecoded => (
                "not_decoded",
                "a value of another process is not used",
                "That is expected after an update, and while two releases run. Raise the `version` of a function when its type changes, so \
                 that each release keeps its own values",
            ),
            Self::InnerValues => (
                "kept_from_tier",
                "a value stays out of the second tier",
                "If it may lag behind what it reads, add `independent` and a `ttl`, or put single calls into \
                 `untracked(..)`",
            ),
            Self::EveryTag => (
                "kept_from_tier",
                "a value stays out of the second tier",
                "Give the function that returns no value a tag that an insert invalidates: for an entity, that of its id or \
                 of its collection. Split a list with more than 20,000 tags",
            ),
            Self::Followed => (
                "owner_not_asked",
                "each node loads the key by itself",
                "Publish the outbox on the cluster with an `OutboxRelay` instead of following it on each node",
            ),
            Self::NameCollision => (
                "namesake",
                "the values of a function stay out of the second tier",
                "Give each function its own `name`",
            ),
            Self::Arguments => (
                "arguments_not_sent",
                "the owner of a key does not load it for other nodes",
                "Use arguments that serde can read back whole, and the same types on all nodes. Or remove `loader`",
            ),
            Self::InvalidatesItself => (
                "invalidates_itself",
                "a loader invalidates or overwrites what it has read, so its value is never stored",
                "Move the write out of the cached function, or put the read into `untracked(..)`",
            ),
            Self::LargeRecursion => (
                "large_recursion",
                "a recursion cannot keep all its states, and may load them many times",
                "If it is slow, give the function a larger `max_capacity` or `max_bytes`, or `max_capacity = \"unlimited\"`",
            ),
            Self::LostContext => (
                "lost_context",
                "a background load is cancelled, because its key is another one there",
                "If the key reads a task-local, pass it as an argument, or carry it with `carry_context` of the cache. \
                 Arguments that the key passes to a function must be `Clone` and `Send`",
            ),
            Self::MayBeTransaction => (
                "may_be_transaction",
                "the call bypasses the cache, because what it reads may never be committed",
                "Pass the pool, or name the type of the argument, as in `&DatabaseConnection` or `&mut PgConnection`",
            ),
            Self::UnknownCondition => (
                "unknown_condition",
                "a bulk function with `entries` bypasses the cache",
                "Let `when` and `enabled` use only the arguments of the key, without `await`. Or remove `entries`",
            ),
            Self::UnaskedKey => (
                "unasked_key",
                "a bulk load has returned a key that nobody asked for, so the keys that it left out are not cached as absent",
                "Return each row under the key that was requested. In a `DbCache`, add `ignore_case` to an entity whose source \
                 ignores case",
            ),
            Self::TwoBodies => (
                "two_bodies",
                "two bodies of a function replace each other's values in the second tier",
                "That is expected while two releases run, and after a rollback. Otherwise state a `version`: the same \
                 one if both bodies return the same values, and different ones if not",
            ),
            Self::OversizedBatch => (
                "oversized_batch",
                "a merged query fails, and its keys are loaded in further queries",
                "If that happens again and again, the source limits the size of a query: lower `batch`",
            ),
            Self::Unverified => (
                "unverified",
                "a stale value is not served, because another process may have invalidated it",
                "Bring the second tier back. If an invalidated value is better than an error, set \
                 `serve_unverified_stale` on the cache",
            ),
            Self::ExtraLoads => (
                "extra_loads",
                "a refresh or a hedged load was put off",
                "That protects a slow source. If it has room, raise `max_extra_loads` of the cache",
            ),
            Self::WaitTimeout => (
                "wait_timeout",
                "a call has waited in vain for another load of its key, and loads by itself",
                "If the loader waits for a task that needs the same key, start that with `hydracache::spawn` or `tracked`. If \
                 it is slow, raise `wait_timeout`. If it hangs, set `load_timeout`",
            ),
        }
    }
}

/// The first case of an obstacle in a namespace.
#[derive(Debug, Clone)]
pub(crate) struct FirstWarning {
    pub(crate) obstacle: Obstacle,
    namespace: String,
    pub(crate) why: String,
}

/// The obstacles that a function has met.
#[derive(Debug, Default)]
pub(crate) struct Obstacles(PlainMutex<Vec<FirstWarning>>);

impl Obstacles {
    /// Remembers the first case, and returns whether this is it.
    pub(crate) fn add(&self, obstacle: Obstacle, namespace: &str, why: &dyn std::fmt::Display) -> bool {
        let mut all = self.0.lock();
        let is_new = all.len() < REMEMBERED
            && !all.iter().any(|met| met.obstacle == obstacle && met.namespace == namespace);
        if is_new {
            all.push(FirstWarning { obstacle, namespace: namespace.to_owned(), why: why.to_string() });
        }
        is_new
    }

    pub(crate) fn all(&self) -> Vec<FirstWarning> {
        self.0.lock().clone()
    }
}
