//! The tasks of a run: writers, readers, and one that keeps the tag table changing.

use std::future::{Future, poll_fn};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::Poll;

use tokio::task::yield_now;

use super::{Ask, Board, Upset};
use crate::support::Dice;
use crate::support::source::Row;

/// Writes its own keys until all rounds are done.
pub(super) async fn write(board: Arc<Board>, number: u64, writers: u64) {
    let mut dice = Dice::new(0xA000 + number);
    let own = board.scenario.keys / writers;
    for _ in 0..board.scenario.rounds / writers {
        if board.is_over() {
            return;
        }
        let key = dice.roll(own) * writers + number;
        let upset = dice.pick(board.scenario.upsets);
        let intent = (upset == Upset::Intent).then(|| board.door.intent(key));
        let version = board.version(key).fetch_add(1, Ordering::SeqCst) + 1;
        if intent.is_some() {
            // The write takes some time, so that loads and fills overlap with it.
            pause(dice.roll(3)).await;
        }
        board.door.upset(upset, Row { key, version }, intent).await;
        if upset != Upset::Expire {
            board.settled(key).store(version, Ordering::SeqCst);
        }
        board.acknowledged(key).store(version, Ordering::SeqCst);
        board.rounds.fetch_add(1, Ordering::Relaxed);
        // Long enough for readers to store a value that the next round can invalidate.
        pause(dice.roll(4)).await;
    }
}

/// Requests random keys and checks each result.
pub(super) async fn read(board: Arc<Board>, number: u64) {
    let mut dice = Dice::new(0xB000 + number);
    while !board.is_over() {
        let key = dice.roll(board.scenario.keys);
        let ask = dice.pick(board.scenario.asks);
        if ask == Ask::Bulk {
            ask_many(&board, &mut dice, key).await;
            continue;
        }
        let min_version = match ask {
            Ask::Refreshing => board.settled(key),
            _ => board.acknowledged(key),
        };
        let min_version = min_version.load(Ordering::SeqCst);
        let answer = match ask {
            Ask::Get => board.door.get(key).await,
            Ask::Load => board.door.load(key, load(&board, key, dice.roll(5))).await,
            Ask::Abandon => {
                poll_once(board.door.load(key, load(&board, key, 1 + dice.roll(5)))).await;
                board.door.get(key).await
            }
            Ask::Fill => {
                board.door.fill(key, load(&board, key, dice.roll(5))).await;
                board.door.get(key).await
            }
            Ask::Refreshing => {
                let fails = dice.roll(4) == 0;
                board.door.refresh(key, try_load(&board, key, dice.roll(5), fails)).await
            }
            Ask::Bulk => unreachable!("bulk calls have their own function"),
        };
        check(&board, ask, key, min_version, answer);
        board.reads.fetch_add(1, Ordering::Relaxed);
        if dice.roll(8) == 0 {
            yield_now().await;
        }
    }
}

/// Requests several keys in one call, and checks each result.
async fn ask_many(board: &Arc<Board>, dice: &mut Dice, first: u64) {
    let (step, steps) = (1 + dice.roll(board.scenario.keys - 1), dice.roll(5));
    let keys: Vec<u64> = (0..4).map(|n| (first + n * step) % board.scenario.keys).collect();
    let min_version: Vec<u64> =
        keys.iter().map(|key| board.acknowledged(*key).load(Ordering::SeqCst)).collect();
    let extra = (first + 1) % board.scenario.keys;
    let load = |mut missing: Vec<u64>| {
        let board = Arc::clone(board);
        async move {
            missing.push(extra);
            let row = |key: u64| Row { key, version: board.version(key).load(Ordering::SeqCst) };
            let rows: Vec<Row> = missing.into_iter().map(row).collect();
            pause(steps).await;
            rows
        }
    };
    board.reads.fetch_add(1, Ordering::Relaxed);
    let Some(found) = board.door.many(&keys, extra, load).await else { return };
    for (key, min_version) in keys.iter().zip(min_version) {
        check(board, Ask::Bulk, *key, min_version, found.get(key).copied());
    }
    if found.len() < keys.iter().collect::<std::collections::HashSet<_>>().len() {
        board.violation(|| format!("a bulk call for {keys:?} returned {found:?}"));
    }
}

/// Like `load`, but may fail.
fn try_load(
    board: &Arc<Board>,
    key: u64,
    steps: u64,
    fails: bool,
) -> impl Future<Output = std::io::Result<Row>> + Send + 'static {
    let load = load(board, key, steps);
    async move {
        let row = load.await;
        if fails { Err(std::io::Error::other("the source failed")) } else { Ok(row) }
    }
}

fn check(board: &Board, ask: Ask, key: u64, min_version: u64, answer: Option<Row>) {
    let Some(row) = answer else { return };
    if row.key != key {
        board.violation(|| format!("{ask:?} of key {key} returned the row of key {}", row.key));
    }
    if row.version < min_version {
        board.violation(|| {
            format!(
                "{ask:?} of key {key} returned version {}, but {min_version} was already acknowledged",
                row.version
            )
        });
    }
}

/// Reads the source at once and returns later.
fn load(board: &Arc<Board>, key: u64, steps: u64) -> impl Future<Output = Row> + Send + 'static {
    let board = Arc::clone(board);
    async move {
        let version = board.version(key).load(Ordering::SeqCst);
        pause(steps).await;
        Row { key, version }
    }
}

/// Invalidates unused tags, so that remembered invalidations leave their ring. Also sweeps, so that tag
/// versions are removed and recreated.
pub(super) async fn churn_tags(board: Arc<Board>) {
    let mut dice = Dice::new(0xC000);
    // A second tier has to be told of each one, and reads wait for that.
    let has_tier = cfg_select! {
        feature = "sharing" => board.door.cache().tier_status().is_some(),
        _ => false,
    };
    let (most, pauses) = if has_tier { (4, 2000) } else { (200, 20) };
    while !board.is_over() {
        for _ in 0..dice.roll(most) {
            board.door.cache().invalidate_tag(format!("nobody:{}", dice.roll(1 << 20))).fire();
        }
        board.door.cache().sweep();
        pause(pauses).await;
    }
}

async fn pause(steps: u64) {
    for _ in 0..steps {
        yield_now().await;
    }
}

/// Polls a call once and drops it.
async fn poll_once(call: impl Future) {
    let mut call = pin!(call);
    poll_fn(|context| {
        let _ = call.as_mut().poll(context);
        Poll::Ready(())
    })
    .await;
}
