//! The time, the client CPU and the commands of one call.

use std::ops::Range;
use std::time::{Duration, Instant};

use super::replica::{Call, Replica, Source};
use crate::machine::cpu_nanos;
use crate::number::{as_f64, median, nanos, short};
use crate::redis_server::Connection;
use crate::rounds::Effort;
use crate::table::Section;

/// The name of a line, its call, and the number of calls in a batch.
const CALLS: [(&str, Call, u64); 5] = [
    ("a plain value", Call::Plain, 200),
    ("an entity", Call::Entity, 200),
    ("a list of 20", Call::List(20), 100),
    ("a list of 200", Call::List(200), 20),
    ("a write of an entity", Call::Write, 200),
];

/// The average call of a batch. Times are in microseconds.
struct Cost {
    time: f64,
    cpu: f64,
    commands: f64,
}

/// One batch by hand, and the same with attributes.
type Round = [Cost; 2];

pub(super) async fn measure(url: &str, effort: Effort, section: &mut Section) {
    section.note(
        "The server runs on this machine, and a row has 100 bytes. By hand, a hit is `GET` and decoding with postcard, a miss adds `SETEX`, and a write is \
         one `DEL`, which invalidates no list. A hit here is the first read in a second replica; later ones come from its memory. A miss has only new rows, \
         and includes storing the value. CPU is that of all threads of the client.",
    );
    section.table(&[
        "",
        "µs by hand",
        "µs",
        "× by hand",
        "CPU µs by hand",
        "CPU µs",
        "× by hand",
        "commands",
    ]);
    let server = Connection::open(url).await;
    let rounds = if effort.quick { 3 } else { 21 };
    for (name, call, batch) in CALLS {
        server.flush().await;
        let meter = Meter { server: &server, source: Source::new(Duration::ZERO), call };
        let first = Replica::both(url).await;
        let second = Replica::both(url).await;
        let is_read = !matches!(call, Call::Write);
        let mut in_first = Vec::new();
        let mut in_second = Vec::new();
        // The first round warms up.
        for round in 0..=rounds {
            let ids = round * batch..(round + 1) * batch;
            in_first.push(meter.round(&first, ids.clone()).await);
            if is_read {
                in_second.push(meter.round(&second, ids).await);
            }
        }
        if is_read {
            section.line(cells(format!("{name}, hit in Redis"), &in_second[1..]));
            section.line(cells(format!("{name}, miss"), &in_first[1..]));
            let expected = 2 * (rounds + 1) * batch;
            let loads = meter.source.queries();
            section.require(format!("{expected} loads of {name}"), loads, loads == expected);
        } else {
            section.line(cells(name.to_owned(), &in_first[1..]));
        }
    }
}

fn cells(name: String, rounds: &[Round]) -> Vec<String> {
    let columns: [fn(&Round) -> f64; 7] = [
        |[by_hand, _]| by_hand.time,
        |[_, ours]| ours.time,
        |[by_hand, ours]| ours.time / by_hand.time,
        |[by_hand, _]| by_hand.cpu,
        |[_, ours]| ours.cpu,
        |[by_hand, ours]| ours.cpu / by_hand.cpu,
        |[_, ours]| ours.commands,
    ];
    let figures = columns.map(|column| short(median(rounds.iter().map(column).collect())));
    [name].into_iter().chain(figures).collect()
}

struct Meter<'a> {
    server: &'a Connection,
    source: Source,
    call: Call,
}

impl Meter<'_> {
    async fn round(&self, [by_hand, ours]: &[Replica; 2], ids: Range<u64>) -> Round {
        [self.batch(by_hand, ids.clone()).await, self.batch(ours, ids).await]
    }

    async fn batch(&self, replica: &Replica, ids: Range<u64>) -> Cost {
        let calls = as_f64(ids.end - ids.start);
        // The question itself is a command too.
        let commands_before = self.server.commands().await + 1;
        let cpu_before = cpu_nanos();
        let begin = Instant::now();
        for id in ids {
            replica.call(&self.source, self.call, id).await;
        }
        replica.drain().await;
        Cost {
            time: nanos(begin.elapsed()) / 1e3 / calls,
            cpu: (cpu_nanos() - cpu_before) / 1e3 / calls,
            commands: as_f64(self.server.commands().await - commands_before) / calls,
        }
    }
}
