//! Server-sent events: invalidations and failed loads as they happen.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::sync::Arc;

use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse, Response};
use futures_util::stream;
use hydracache_runtime::insight::{Audience, EventReport, Insight};
use tokio::sync::OwnedSemaphorePermit;

use super::Shared;
use super::access::Viewer;
use super::problem::Problem;

/// How many earlier events a new reader gets.
const EARLIER: usize = 50;

/// One reader of the events.
struct Reader {
    insight: Arc<Insight>,
    audience: Audience,
    /// The id of the latest event that was read.
    last: u64,
    unsent: VecDeque<EventReport>,
    /// Limits the number of readers.
    _place: OwnedSemaphorePermit,
}

impl Reader {
    /// The next event. Waits for it.
    async fn next(&mut self) -> EventReport {
        loop {
            if let Some(event) = self.unsent.pop_front() {
                return event;
            }
            let changed = Insight::next_event();
            self.read();
            if self.unsent.is_empty() {
                changed.await;
            }
        }
    }

    fn read(&mut self) {
        self.unsent.extend(self.insight.events_after(self.last, self.audience));
        self.last = self.unsent.back().map_or(self.last, |event| event.id);
    }
}

/// `GET /events`. A reader that connects again continues after the header `Last-Event-ID`, which browsers
/// send.
pub(super) async fn stream(
    State(shared): State<Arc<Shared>>,
    viewer: Viewer,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let last = headers.get("last-event-id").and_then(|id| id.to_str().ok()?.parse().ok());
    let (insight, place) = (Arc::clone(&shared.insight), shared.limits.stream()?);
    let audience = viewer.audience();
    // An id that this process has not reached is that of another one behind the same address.
    let last = last.filter(|last: &u64| !insight.events_after(last.saturating_sub(1), audience).is_empty());
    let mut reader =
        Reader { insight, audience, last: last.unwrap_or(0), unsent: VecDeque::new(), _place: place };
    reader.read();
    let surplus = reader.unsent.len().saturating_sub(EARLIER);
    reader.unsent.drain(..surplus);
    let events = stream::unfold(reader, async |mut reader| {
        let event = reader.next().await;
        let data = serde_json::to_string(&event).expect("an event contains only text and numbers");
        let event = Event::default().event(event.kind).id(event.id.to_string()).data(data);
        Some((Ok::<_, Infallible>(event), reader))
    });
    // nginx would hold the events back until its buffer is full.
    Ok(([("x-accel-buffering", "no")], Sse::new(events).keep_alive(KeepAlive::default())).into_response())
}
