//! How often replicas load the same lists while other rows are written.

use std::sync::Arc;
use std::time::Duration;

use tokio::task::JoinSet;

use super::replica::{Call, Replica, Source};
use crate::number::whole;
use crate::redis_server::Connection;
use crate::rounds::Effort;
use crate::table::Section;

const LISTS: u64 = 50;
const ROWS: u64 = 20;
const READS_PER_SECOND: u32 = 500;
const QUERY: Duration = Duration::from_millis(10);

pub(super) async fn measure(url: &str, effort: Effort, section: &mut Section) {
    let seconds = if effort.quick { 1 } else { 3 };
    section.note(format!(
        "Replicas start with an empty Redis, and read {LISTS} lists of {ROWS} entities in turn: {READS_PER_SECOND} reads a second for {seconds} s, each on a \
         random replica. A query takes {} ms. Meanwhile they write rows that are in no list.",
        QUERY.as_millis()
    ));
    section.table(&["replicas", "writes a second", "loads by hand", "loads"]);
    for size in [2, 20] {
        for writes in [10, 1_000] {
            Connection::open(url).await.flush().await;
            let mut cells = vec![whole(size), whole(writes.into())];
            for fleet in Fleet::both(url, size, seconds).await {
                cells.push(whole(fleet.loads(writes).await));
            }
            section.line(cells);
        }
    }
}

struct Fleet {
    replicas: Vec<Replica>,
    source: Arc<Source>,
    seconds: u32,
}

impl Fleet {
    /// A fleet of each kind of [`Replica`].
    async fn both(url: &str, size: u64, seconds: u32) -> [Self; 2] {
        let mut both =
            [(); 2].map(|()| Self { replicas: Vec::new(), source: Arc::new(Source::new(QUERY)), seconds });
        for _ in 0..size {
            for (fleet, replica) in both.iter_mut().zip(Replica::both(url).await) {
                fleet.replicas.push(replica);
            }
        }
        both
    }

    async fn loads(self, writes_per_second: u32) -> u64 {
        tokio::join!(
            self.traffic(Call::List(ROWS), READS_PER_SECOND, |number| number % LISTS),
            self.traffic(Call::Write, writes_per_second, |number| LISTS * ROWS + number),
        );
        for replica in &self.replicas {
            replica.drain().await;
        }
        self.source.queries()
    }

    /// Starts calls at a steady rate, however long earlier ones take.
    async fn traffic(&self, call: Call, per_second: u32, id_of: fn(u64) -> u64) {
        let mut pace = tokio::time::interval(Duration::from_secs(1) / per_second);
        let mut random = fastrand::Rng::with_seed(per_second.into());
        let mut calls = JoinSet::new();
        for number in 0..u64::from(per_second * self.seconds) {
            pace.tick().await;
            let replica = self.replicas[random.usize(..self.replicas.len())].clone();
            let source = Arc::clone(&self.source);
            calls.spawn(async move { replica.call(&source, call, id_of(number)).await });
        }
        calls.join_all().await;
    }
}
