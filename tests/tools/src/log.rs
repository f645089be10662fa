//! Collects what `tracing` logs at the level `INFO` and above.

use std::fmt::{Debug, Write as _};
use std::sync::{Arc, LazyLock, Mutex};

use tracing::field::Field;
use tracing::{Dispatch, Event, Level, Metadata, Subscriber, span};

/// The lines so far. Each has its level, its target, its message and its other fields.
#[derive(Debug, Clone, Default)]
pub struct Log(Arc<Mutex<Vec<Line>>>);

#[derive(Debug)]
struct Line {
    level: Level,
    message: String,
    whole: String,
}

static OF_PROCESS: LazyLock<Log> = LazyLock::new(|| {
    let log = Log::default();
    tracing::subscriber::set_global_default(log.clone()).unwrap();
    log
});

/// Collects the log of all threads from now on.
pub fn record() {
    LazyLock::force(&OF_PROCESS);
}

/// The number of lines since [`record`] that contain all the parts.
pub fn count(parts: &[&str]) -> usize {
    OF_PROCESS.count(parts)
}

/// The messages of the warnings that `work` logs on this thread.
pub fn warnings(work: impl FnOnce()) -> Vec<String> {
    let (log, _collecting) = Log::of_this_thread();
    work();
    let lines = log.0.lock().unwrap();
    lines.iter().filter(|line| line.level == Level::WARN).map(|line| line.message.clone()).collect()
}

impl Log {
    /// Collects the log of this thread, until the second result is dropped.
    pub fn of_this_thread() -> (Self, impl Sized) {
        // With only one subscriber, a thread that has none may disable a log statement for all threads.
        let second = Dispatch::new(Self::default());
        let log = Self::default();
        let guard = tracing::subscriber::set_default(log.clone());
        (log, (guard, second))
    }

    /// All lines so far.
    pub fn text(&self) -> String {
        let lines = self.0.lock().unwrap();
        lines.iter().map(|line| line.whole.as_str()).collect::<Vec<_>>().join("\n")
    }

    /// The number of lines that contain all the parts.
    pub fn count(&self, parts: &[&str]) -> usize {
        let lines = self.0.lock().unwrap();
        lines.iter().filter(|line| parts.iter().all(|part| line.whole.contains(part))).count()
    }
}

impl Subscriber for Log {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        *metadata.level() <= Level::INFO
    }

    fn event(&self, event: &Event<'_>) {
        let mut message = String::new();
        let mut others = String::new();
        event.record(&mut |field: &Field, value: &dyn Debug| match field.name() {
            "message" => message = format!("{value:?}"),
            name => write!(others, " {name}={value:?}").unwrap(),
        });
        let level = *event.metadata().level();
        let whole = format!("{level} {}: {message}{others}", event.metadata().target());
        self.0.lock().unwrap().push(Line { level, message, whole });
    }

    fn new_span(&self, _: &span::Attributes<'_>) -> span::Id {
        span::Id::from_u64(1)
    }

    fn record(&self, _: &span::Id, _: &span::Record<'_>) {}

    fn record_follows_from(&self, _: &span::Id, _: &span::Id) {}

    fn enter(&self, _: &span::Id) {}

    fn exit(&self, _: &span::Id) {}
}
