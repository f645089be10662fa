//! Runs one cell in simulated time.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;

use super::cell::{CALLERS, Cell, Crowd};
use crate::callers::{End, Patience, Visit, ended, visit};
use crate::forms::Service;
use crate::source::{HOT_KEY, Requests};

const BETWEEN_CALLERS: Duration = Duration::from_millis(100);

/// Longer than the `ttl` of all forms.
const BEFORE_STORM: Duration = Duration::from_secs(3_700);

/// A caller that has no answer by then waits for ever.
const END: Duration = Duration::from_secs(400);

/// A caller that runs a load waits for that load, however slow it is. A key has up to three such loads.
const LOADERS: usize = 3;

#[derive(Debug)]
pub(crate) struct Outcome {
    pub(crate) loads: Requests,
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
        let Self { loads, values, .. } = self;
        let errors = self.answers() - values;
        write!(f, "{} loads, {} at once, ", loads.count(), loads.at_once())?;
        write!(f, "{values} values, {errors} errors, {:.1?}", self.wait())
    }
}

#[tokio::main(flavor = "current_thread", start_paused = true)]
pub(crate) async fn simulate(cell: Cell) -> Outcome {
    let service = Service::new(cell.form, cell.storm.conditions());
    let _scope = service.runtime.enter();
    if cell.is_warm {
        for other_key in 1..20 {
            service.call(0, other_key).await;
        }
    }
    if cell.form.serves_stale() {
        service.call(0, HOT_KEY).await;
    }
    sleep(BEFORE_STORM).await;

    service.source.begin_weather();
    let callers: Vec<_> =
        (0..CALLERS).map(|number| tokio::spawn(arrive(Arc::clone(&service), cell.crowd, number))).collect();
    if cell.crowd == Crowd::Disconnects {
        service.source.disconnect_first_of(callers.iter().map(|task| task.abort_handle()).collect());
    }
    sleep(END).await;

    let loads = service.source.requests().clone();
    let mut answered = ended(callers).await;
    answered.retain(|visit| visit.end != End::GaveUp);
    let mut waits: Vec<_> = answered.iter().map(|visit| visit.waited).collect();
    waits.sort_by(|a, b| b.cmp(a));
    Outcome { loads, values: answered.iter().filter(|visit| visit.has_value()).count(), waits }
}

/// Waits until the caller with this `number` comes, and makes its call.
async fn arrive(service: Arc<Service>, crowd: Crowd, number: usize) -> Visit {
    if matches!(crowd, Crowd::Stream | Crowd::Deadline(_)) {
        let number = u32::try_from(number).expect("there are few callers");
        // A little jitter, so that callers do not always come just as a load ends.
        sleep(BETWEEN_CALLERS * number + Duration::from_millis((number % 7).into())).await;
    }
    let patience = match crowd {
        Crowd::Deadline(deadline) => Patience::until(deadline),
        _ => Patience::ENDLESS,
    };
    visit(service, number, HOT_KEY, patience).await
}
