//! Runs one cell in simulated time.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use hydracache::testing::TokioClock;
use hydracache::tier::DiskTier;
use hydracache::{HydraCache, Runtime};
use tokio::time::{Instant, sleep, timeout};

use crate::cell::{CALLERS, Cell, Crowd, Form};
use crate::forms::{self, Moka};
use crate::source::{Loads, Source};

const KEY: u32 = 0;
const BETWEEN_CALLERS: Duration = Duration::from_millis(100);

/// Longer than the `ttl` of all forms.
const BEFORE_STORM: Duration = Duration::from_secs(3_700);

/// A caller that has no answer by then waits for ever.
const END: Duration = Duration::from_secs(400);

/// A caller that runs a load waits for that load, however slow it is. A key has up to three such loads.
const LOADERS: usize = 3;

#[derive(Debug)]
pub(crate) struct Outcome {
    pub(crate) loads: Loads,
    /// How many callers have got a value.
    pub(crate) values: usize,
    /// The waits of the callers that have got a value or an error, the longest first.
    pub(crate) waits: Vec<Duration>,
}

impl Outcome {
    pub(crate) fn answers(&self) -> usize {
        self.waits.len()
    }

    /// The longest wait for an answer, without the three longest.
    pub(crate) fn wait(&self) -> Duration {
        self.waits.get(LOADERS).copied().unwrap_or_default()
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { loads: Loads { started, at_once, .. }, values, .. } = self;
        let errors = self.answers() - values;
        write!(f, "{started} loads, {at_once} at once, {values} values, {errors} errors, {:.1?}", self.wait())
    }
}

#[tokio::main(flavor = "current_thread", start_paused = true)]
pub(crate) async fn simulate(cell: Cell) -> Outcome {
    let mut cache = HydraCache::local().clock(TokioClock::new());
    let directory = tempfile::tempdir().expect("there is room for a temporary directory");
    if cell.form == Form::Tier {
        // Other tiers work on a thread of their own, for which the simulated time would not wait.
        cache = cache.tier(DiskTier::open(directory.path()));
    }
    let runtime = Runtime::builder().cache(cache).build().expect("the functions are valid");
    let _scope = runtime.enter();
    let moka = Moka::new(100);
    let source = Arc::new(Source::new(cell));
    let call = |caller, key| forms::call(cell.form, Arc::clone(&source), moka.clone(), caller, key);

    if cell.is_warm {
        for other_key in 1..20 {
            call(0, other_key).await;
        }
    }
    if cell.form.has_stale_value() {
        call(0, KEY).await;
    }
    sleep(BEFORE_STORM).await;

    let callers: Vec<_> =
        (0..CALLERS).map(|caller| tokio::spawn(visit(cell.crowd, caller, call(caller, KEY)))).collect();
    source.begin_storm(callers.iter().map(|task| task.abort_handle()).collect());
    sleep(END).await;

    let mut outcome = Outcome { loads: *source.loads(), values: 0, waits: Vec::new() };
    for task in callers {
        task.abort();
        match task.await {
            Ok(Some((has_value, waited))) => {
                outcome.values += usize::from(has_value);
                outcome.waits.push(waited);
            }
            Ok(None) => {}
            Err(error) => assert!(error.is_cancelled(), "{error}"),
        }
    }
    outcome.waits.sort_by(|a, b| b.cmp(a));
    outcome
}

/// Makes the `call` of one caller. Returns whether it has got a value, and its wait. `None` if it gives up.
async fn visit(crowd: Crowd, caller: usize, call: impl Future<Output = bool>) -> Option<(bool, Duration)> {
    if matches!(crowd, Crowd::Stream | Crowd::Deadline(_)) {
        let number = u32::try_from(caller).expect("there are few callers");
        // A little jitter, so that callers do not always come just as a load ends.
        sleep(BETWEEN_CALLERS * number + Duration::from_millis((number % 7).into())).await;
    }
    let called = Instant::now();
    let has_value = match crowd {
        Crowd::Deadline(deadline) => timeout(deadline, call).await.ok()?,
        _ => call.await,
    };
    Some((has_value, called.elapsed()))
}
