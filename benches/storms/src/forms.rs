//! The forms of a function: with the attribute, with moka, and without a cache.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use hydracache::testing::TokioClock;
use hydracache::tier::DiskTier;
use hydracache::{HydraCache, Runtime, cached};
use tempfile::TempDir;
use tokio::time::timeout;

use crate::source::{Conditions, Failure, Source, Value};

/// The `ttl` of all forms.
pub(crate) const TTL: Duration = Duration::from_secs(60);

/// The `retry_after` of the README.
pub(crate) const RETRY_AFTER: Duration = Duration::from_secs(60);

/// How long [`Form::CachedErrors`] keeps an error.
pub(crate) const ERRORS: Duration = Duration::from_secs(10);

/// The `soft_timeout` of the HTTP guide.
const SOFT_TIMEOUT: Duration = Duration::from_secs(1);

type Answer = Result<Value, Failure>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Form {
    NoCache,
    /// moka's `try_get_with`.
    Moka,
    /// moka's `try_get_with` with a stale fallback by hand, see [`Service::moka_or_stale`].
    MokaStale,
    /// Its load is cancelled with its caller, as that of moka is.
    Borrowed,
    /// The plain attribute with owned arguments, which behaves like `Borrowed`.
    Owned,
    /// Its load outlives its caller.
    Adopted,
    ErrorWithoutClone,
    AdoptedErrorWithoutClone,
    CachedErrors,
    Unhedged,
    BorrowedStale,
    AdoptedStale,
    Bulk,
    /// Like `Borrowed`, in a cache with a second tier.
    Tier,
    /// `WholeReadme` without `adopt`, `soft_timeout` and `errors`.
    Readme,
    AdoptedReadme,
    /// The function `page` of the README, with its attribute for outages.
    WholeReadme,
    /// The function `user` of the HTTP guide.
    Guide,
}

impl Form {
    pub(crate) fn is_like_readme(self) -> bool {
        matches!(self, Self::Readme | Self::AdoptedReadme | Self::WholeReadme)
    }

    /// Whether it may return an expired value.
    pub(crate) fn serves_stale(self) -> bool {
        self.is_like_readme()
            || matches!(self, Self::BorrowedStale | Self::AdoptedStale | Self::Guide | Self::MokaStale)
    }
}

/// A source behind one form.
pub(crate) struct Service {
    form: Form,
    pub(crate) source: Arc<Source>,
    /// Enter it before a call.
    pub(crate) runtime: Runtime,
    moka: moka::future::Cache<u32, Value>,
    /// The last value of each key, for [`Form::MokaStale`].
    stale: Mutex<HashMap<u32, Value>>,
    _directory: Option<TempDir>,
}

impl Service {
    pub(crate) fn new(form: Form, conditions: Conditions) -> Arc<Self> {
        let mut cache = HydraCache::local().clock(TokioClock::new());
        let mut directory = None;
        if form == Form::Tier {
            let directory = directory.insert(tempfile::tempdir().expect("there is room for a directory"));
            // Other tiers work on a thread of their own, for which the simulated time would not wait.
            cache = cache.tier(DiskTier::open(directory.path()));
        }
        Arc::new(Self {
            form,
            source: Arc::new(Source::new(conditions)),
            runtime: Runtime::builder().cache(cache).build().expect("the functions are valid"),
            moka: moka::future::Cache::new(10_000),
            stale: Mutex::default(),
            _directory: directory,
        })
    }

    /// Makes one call. `None` if it returns an error.
    pub(crate) async fn call(self: &Arc<Self>, caller: usize, key: u32) -> Option<Value> {
        let source = &self.source;
        match self.form {
            Form::NoCache => source.request(caller, key).await.ok(),
            Form::Moka => self.moka(caller, key).await,
            Form::MokaStale => self.moka_or_stale(caller, key).await,
            Form::Borrowed | Form::Tier => borrowed(source, caller, key).await.ok(),
            Form::Owned => owned(Arc::clone(source), caller, key).await.ok(),
            Form::Adopted => adopted(Arc::clone(source), caller, key).await.ok(),
            Form::ErrorWithoutClone => without_clone(source, caller, key).await.ok(),
            Form::AdoptedErrorWithoutClone => {
                adopted_without_clone(Arc::clone(source), caller, key).await.ok()
            }
            Form::CachedErrors => cached_errors(source, caller, key).await.ok(),
            Form::Unhedged => unhedged(source, caller, key).await.ok(),
            Form::BorrowedStale => borrowed_stale(source, caller, key).await.ok(),
            Form::AdoptedStale => adopted_stale(Arc::clone(source), caller, key).await.ok(),
            // Two keys, so that the call has two places to wait.
            Form::Bulk => bulk(source, caller, &[key, key + 1_000]).await.ok()?.remove(&key),
            Form::Readme => readme(source, caller, key).await.ok(),
            Form::AdoptedReadme => adopted_readme(Arc::clone(source), caller, key).await.ok(),
            Form::WholeReadme => whole_readme(source, caller, key).await.ok(),
            Form::Guide => guide(source, caller, key).await.ok(),
        }
    }

    async fn moka(&self, caller: usize, key: u32) -> Option<Value> {
        // The clock of moka cannot be simulated, so its values expire here.
        match self.moka.get(&key).await {
            Some(value) if self.source.now() < value + TTL => return Some(value),
            Some(_) => self.moka.invalidate(&key).await,
            None => {}
        }
        self.moka.try_get_with(key, self.source.request(caller, key)).await.ok()
    }

    /// Returns the last value of the key if its load fails, or takes longer than the soft timeout of the
    /// guide. The load runs in a task, so that it goes on after that.
    async fn moka_or_stale(self: &Arc<Self>, caller: usize, key: u32) -> Option<Value> {
        let stale = self.stale.lock().expect("nothing panics under this lock").get(&key).copied();
        let service = Arc::clone(self);
        let load = tokio::spawn(async move {
            let value = service.moka(caller, key).await?;
            service.stale.lock().expect("nothing panics under this lock").insert(key, value);
            Some(value)
        });
        if stale.is_none() {
            return load.await.expect("a load does not panic");
        }
        match timeout(SOFT_TIMEOUT, load).await {
            Ok(Ok(Some(value))) => Some(value),
            _ => stale,
        }
    }
}

#[cached(skip(source, caller), ttl = "1m")]
async fn borrowed(source: &Source, caller: usize, key: u32) -> Answer {
    source.request(caller, key).await
}

#[cached(skip(source, caller), ttl = "1m")]
async fn owned(source: Arc<Source>, caller: usize, key: u32) -> Answer {
    source.request(caller, key).await
}

#[cached(skip(source, caller), ttl = "1m", adopt = true)]
async fn adopted(source: Arc<Source>, caller: usize, key: u32) -> Answer {
    source.request(caller, key).await
}

#[cached(skip(source, caller), ttl = "1m")]
async fn without_clone(source: &Source, caller: usize, key: u32) -> anyhow::Result<Value> {
    source.request(caller, key).await.map_err(anyhow::Error::msg)
}

#[cached(skip(source, caller), ttl = "1m", adopt = true)]
async fn adopted_without_clone(source: Arc<Source>, caller: usize, key: u32) -> anyhow::Result<Value> {
    source.request(caller, key).await.map_err(anyhow::Error::msg)
}

#[cached(skip(source, caller), ttl = "1m", errors = "10s")]
async fn cached_errors(source: &Source, caller: usize, key: u32) -> Answer {
    source.request(caller, key).await
}

#[cached(skip(source, caller), ttl = "1m", hedge = false)]
async fn unhedged(source: &Source, caller: usize, key: u32) -> Answer {
    source.request(caller, key).await
}

#[cached(skip(source, caller), ttl = "1m", stale_on_error = "1d")]
async fn borrowed_stale(source: &Source, caller: usize, key: u32) -> Answer {
    source.request(caller, key).await
}

#[cached(skip(source, caller), ttl = "1m", stale_on_error = "1d", adopt = true)]
async fn adopted_stale(source: Arc<Source>, caller: usize, key: u32) -> Answer {
    source.request(caller, key).await
}

#[cached(bulk = keys, skip(source, caller), ttl = "1m")]
async fn bulk(source: &Source, caller: usize, keys: &[u32]) -> Result<HashMap<u32, Value>, Failure> {
    let value = source.request(caller, keys[0]).await?;
    Ok(keys.iter().map(|key| (*key, value)).collect())
}

#[cached(skip(source, caller), ttl = "1m", stale_on_error = "1h", retry_after = "1m")]
async fn readme(source: &Source, caller: usize, key: u32) -> Answer {
    source.request(caller, key).await
}

#[cached(skip(source, caller), ttl = "1m", stale_on_error = "1h", retry_after = "1m", adopt = true)]
async fn adopted_readme(source: Arc<Source>, caller: usize, key: u32) -> Answer {
    source.request(caller, key).await
}

#[cached(
    skip(source, caller),
    ttl = "1m",
    stale_on_error = "1h",
    retry_after = "1m",
    soft_timeout = "1s",
    adopt = "clone",
    errors = "1s"
)]
async fn whole_readme(source: &Arc<Source>, caller: usize, key: u32) -> Answer {
    source.request(caller, key).await
}

#[cached(
    skip(source, caller), ttl = "1m", errors = "1s", soft_timeout = "1s", adopt = "clone",
    stale_on_error = "1h", retry_after = "10s", stale_if = |error| *error != "forbidden"
)]
async fn guide(source: &Arc<Source>, caller: usize, key: u32) -> Answer {
    source.request(caller, key).await
}
