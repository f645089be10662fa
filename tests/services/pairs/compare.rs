//! Runs each write against each read. `cargo xtask pairs` adds this module to a program, beside its `calls`.

use std::collections::{BTreeMap, BTreeSet};
use std::env;
use std::pin::Pin;

use hydracache::Runtime;

use super::calls::{self, Database};

/// A function with one choice of arguments.
pub struct Call {
    pub function: &'static str,
    pub arguments: String,
    pub run: Box<dyn Fn() -> Pin<Box<dyn Future<Output = String>>>>,
}

/// Lists calls. The driver's `answer!` awaits one if it must.
macro_rules! calls {
    ($(for $item:pat in $list:expr => $($($name:ident)::+($($argument:expr),*)),+;)*) => {{
        let mut calls = Vec::new();
        $(for item in $list {
            let $item = item;
            $(calls.push(crate::compare::Call {
                function: stringify!($($name)::+),
                arguments: format!("{item:?}"),
                run: Box::new(move || {
                    Box::pin(async move { format!("{:?}", answer!($($name)::+($($argument),*))) })
                }),
            });)+
        })*
        calls
    }};
}

pub const POSTS: [i64; 6] = [1, 2, 3, 5, 6, 7];
pub const TOPICS: [i64; 3] = [21, 22, 23];
pub const PAGES: [(i64, i64); 5] = [(21, 0), (21, 1), (21, 2), (22, 0), (22, 1)];
pub const NAMES: [&str; 4] = ["a", "A", "b", "z"];
pub const TOKENS: [u128; 3] = [10, 11, 12];

#[test]
fn no_write_forgets_the_cache() {
    let ignored = env::var("IGNORED_READS").unwrap_or_default();
    let check = hydracache_check::queries();
    ignored.split_whitespace().fold(check, |check, read| check.allow_read(read, "it has its own turn")).run();
}

#[tokio::test]
async fn each_write_against_each_read() {
    let database = Database::open().await;
    let reads = calls::reads(&database);
    let writes = calls::writes(&database);
    let mut tally = Tally::default();
    let mut cancelled = BTreeSet::new();
    for write in &writes {
        tally.compare(&database, &reads, write, "", async { drop((write.run)().await) }).await;
        if Database::CAN_CANCEL && cancelled.insert(write.function) {
            tally.compare(&database, &reads, write, ", cancelled", database.cancel((write.run)())).await;
        }
    }

    println!("\npairs: {}", tally.pairs);
    for (read, survivors) in &tally.survivors {
        println!("survivors: {read} {survivors}");
    }
    let stale: Vec<_> = tally.stale.into_values().collect();
    assert!(stale.is_empty(), "the cached value is stale in {} pairs:\n{}", stale.len(), stale.join("\n"));
    let functions: BTreeSet<_> = reads.iter().chain(&writes).map(|call| call.function).collect();
    let idle: Vec<_> = functions.difference(&tally.changing).collect();
    assert!(idle.is_empty(), "these take part in no change, so they test nothing: {idle:?}");
    assert_eq!(tally.has_changed_when_cancelled, Database::CAN_CANCEL);
}

#[derive(Default)]
struct Tally {
    pairs: usize,
    /// For each read, how often one of its entries was a hit after a write.
    survivors: BTreeMap<&'static str, usize>,
    /// The first example for each write and read.
    stale: BTreeMap<[&'static str; 2], String>,
    /// The writes that have changed an answer, and the reads of those answers.
    changing: BTreeSet<&'static str>,
    has_changed_when_cancelled: bool,
}

impl Tally {
    async fn compare(
        &mut self,
        database: &Database,
        reads: &[Call],
        write: &Call,
        manner: &str,
        writing: impl Future<Output = ()>,
    ) {
        database.seed().await;
        let runtime = Runtime::isolated();
        let mut old = Vec::new();
        for read in reads {
            old.push(runtime.scope((read.run)()).await);
        }
        runtime.scope(writing).await;

        let empty = Runtime::isolated();
        let mut loads = runtime.default_cache().stats().loads;
        for (read, old) in reads.iter().zip(old) {
            let cached = runtime.scope((read.run)()).await;
            let before = std::mem::replace(&mut loads, runtime.default_cache().stats().loads);
            let has_survived = loads == before;
            // A new load has just asked the database.
            let source = if has_survived { empty.scope((read.run)()).await } else { cached.clone() };
            self.pairs += 1;
            *self.survivors.entry(read.function).or_default() += usize::from(has_survived);
            if source != old {
                self.changing.extend([write.function, read.function]);
                self.has_changed_when_cancelled |= !manner.is_empty();
            }
            if cached != source {
                let example = format!(
                    "{} [{}] after {} [{}]{manner}\n    cached: {cached}\n    source: {source}",
                    read.function, read.arguments, write.function, write.arguments
                );
                self.stale.entry([write.function, read.function]).or_insert(example);
            }
        }
    }
}
