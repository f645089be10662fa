//! One line of the table: its two sides, and how they are timed.

use std::hint::black_box;
use std::time::{Duration, Instant};

use tokio::runtime::{Builder, Runtime};

use crate::machine::cpu_nanos;
use crate::number::{as_f64, median, nanos, short, whole};

const ROUNDS: usize = 11;

/// The least time of one side in one round.
const BATCH: Duration = Duration::from_millis(5);

thread_local! {
    static TOKIO: Runtime = Builder::new_current_thread().enable_all().build().expect("it needs few resources");
}

pub(crate) fn block_on<T>(future: impl Future<Output = T>) -> T {
    TOKIO.with(|tokio| tokio.block_on(future))
}

/// HydraCache or its peer. It makes as many calls as it is told.
pub(crate) struct Side(Box<dyn FnMut(u64)>);

impl Side {
    /// The argument of `call` counts up from 0. The first `warm_up` calls are made at once.
    pub(crate) fn new<T>(warm_up: u64, mut call: impl AsyncFnMut(u64) -> T + 'static) -> Self {
        let mut next = 0;
        let mut run = move |calls| {
            block_on(Box::pin(async {
                for number in next..next + calls {
                    black_box(call(black_box(number)).await);
                }
            }));
            next += calls;
        };
        run(warm_up);
        Self(Box::new(run))
    }

    /// How many calls fill a [`BATCH`].
    fn calibrate(&mut self) -> u64 {
        let mut calls = 1;
        while self.time(Clock::Elapsed, calls) * as_f64(calls) < nanos(BATCH) {
            calls *= 2;
        }
        calls
    }

    /// The nanoseconds of one call.
    fn time(&mut self, clock: Clock, calls: u64) -> f64 {
        let cpu_before = cpu_nanos();
        let began = Instant::now();
        self.0(calls);
        let took = match clock {
            Clock::Cpu => cpu_nanos() - cpu_before,
            Clock::Elapsed => nanos(began.elapsed()),
        };
        took / as_f64(calls)
    }
}

#[derive(Clone, Copy)]
enum Clock {
    /// Of all threads of the process.
    Cpu,
    Elapsed,
}

pub(crate) struct Case {
    /// `n` stands for the size.
    pub(crate) name: &'static str,
    pub(crate) peer: &'static str,
    pub(crate) sizes: [u64; 2],
    clock: Clock,
    /// Makes our side and that of the peer for a size.
    sides: fn(u64) -> [Side; 2],
}

impl Case {
    pub(crate) const fn new(
        name: &'static str,
        sizes: [u64; 2],
        peer: &'static str,
        sides: fn(u64) -> [Side; 2],
    ) -> Self {
        Self { name, peer, sizes, clock: Clock::Cpu, sides }
    }

    /// For a case in which callers wait, for a source or for each other.
    pub(crate) const fn in_elapsed_time(self) -> Self {
        Self { clock: Clock::Elapsed, ..self }
    }

    /// The size, our time, and its ratio to that of the peer. The two take turns.
    pub(crate) fn cells(&self, size: u64) -> String {
        let mut sides = (self.sides)(size).map(|mut side| (side.calibrate(), side));
        let round = |_| sides.each_mut().map(|(calls, side)| side.time(self.clock, *calls));
        let rounds: Vec<_> = (0..ROUNDS).map(round).collect();
        let time = median(rounds.iter().map(|[ours, _]| *ours).collect());
        let ratio = median(rounds.iter().map(|[ours, peer]| ours / peer).collect());
        format!("{} | {} | {}", whole(size), short(time), short(ratio))
    }

    /// Makes only our calls, inside the [`measured_function`].
    pub(crate) fn play(&self, size: u64, calls: u64) {
        let [mut ours, _peer] = (self.sides)(size);
        measured(&mut ours, calls);
    }
}

/// The function in which valgrind counts.
pub(crate) fn measured_function() -> &'static str {
    std::any::type_name_of_val(&measured)
}

#[inline(never)]
fn measured(side: &mut Side, calls: u64) {
    side.0(calls);
    // A tail call would leave this function before the calls.
    black_box(());
}
