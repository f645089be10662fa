use std::sync::atomic::{AtomicBool, Ordering};

use futures_util::FutureExt;

use super::*;

fn queue() -> PublishQueue {
    PublishQueue::new("a", 7, None, None)
}

fn key(n: usize) -> CacheInvalidation {
    CacheInvalidation::Key(format!("key:{n}"))
}

/// Fills the queue until a flush replaces everything. Returns the tickets.
fn overflow(queue: &PublishQueue) -> Vec<Ticket> {
    let before = queue.replaced();
    let long = CacheInvalidation::Key("k".repeat(1_000));
    let mut tickets = Vec::new();
    while queue.replaced() == before {
        tickets.push(queue.push(long.clone()));
    }
    tickets
}

fn gone() -> Error {
    Error::Backend("the bus is gone")
}

/// The current result of a ticket: pending, published, or the number of the message that failed.
fn result_of(ticket: &Ticket) -> Option<Result<(), u64>> {
    let outcome = ticket.wait().now_or_never()?;
    Some(outcome.map_err(|error| error.position().expect("the error names a message").sequence()))
}

#[test]
fn messages_are_numbered_and_published_in_order() {
    let queue = queue();
    let tickets: Vec<_> = (0..3).map(|n| queue.push(key(n))).collect();
    for (n, ticket) in tickets.iter().enumerate() {
        let head = queue.head().unwrap();
        assert_eq!((head.publisher(), head.generation(), head.sequence()), ("a", 7, n as u64 + 1));
        assert_eq!(*head.invalidation(), key(n));
        assert_eq!(head.position(), ticket.position());
        assert_eq!(result_of(ticket), None);
        queue.confirm(head.sequence());
        assert_eq!(result_of(ticket), Some(Ok(())));
    }
    assert_eq!(queue.head(), None);
}

#[test]
fn a_failed_message_stays_the_head_and_all_waiting_tickets_fail() {
    let queue = queue();
    let (first, second) = (queue.push(key(1)), queue.push(key(2)));
    queue.failed(1, &gone());
    assert_eq!(result_of(&first), Some(Err(1)));
    assert_eq!(result_of(&second), Some(Err(2)), "it cannot be published before the first");
    assert!(first.outcome().unwrap().unwrap_err().to_string().ends_with("the bus is gone"));
    assert_eq!(*queue.head().unwrap().invalidation(), key(1));

    let third = queue.push(key(3));
    assert_eq!(result_of(&third), Some(Err(3)), "callers do not wait for the next attempt");
    queue.confirm(1);
    let fourth = queue.push(key(4));
    for sequence in 2..=4 {
        assert_eq!(result_of(&fourth), None);
        queue.confirm(sequence);
    }
    assert_eq!(result_of(&fourth), Some(Ok(())));
    assert_eq!(result_of(&first), Some(Err(1)), "the first result is final");
}

#[test]
fn a_full_queue_is_replaced_by_one_flush_with_the_last_number() {
    let queue = queue();
    queue.push(key(0));
    queue.confirm(1);
    let tickets = overflow(&queue);
    assert_eq!((queue.len(), queue.replaced()), (1, tickets.len() as u64));
    assert_eq!(tickets.len(), MAX_BYTES / 1_103 + 1);
    let flush = queue.head().unwrap();
    assert_eq!(*flush.invalidation(), CacheInvalidation::Flush);
    assert_eq!(flush.position(), tickets.last().unwrap().position());
    assert!(tickets.iter().all(|ticket| result_of(ticket).is_none()));
    queue.confirm(flush.sequence());
    assert!(tickets.iter().all(|ticket| result_of(ticket) == Some(Ok(()))), "the flush covers all of them");
    queue.push(key(0));
    assert_eq!(queue.head().unwrap().sequence(), flush.sequence() + 1);
}

#[test]
fn a_burst_is_published_in_few_messages_in_its_order() {
    let queue = queue();
    let tickets: Vec<_> = (0..20_000).map(|n| queue.push(key(n))).collect();
    assert_eq!((queue.len(), queue.replaced()), (20_000, 0));
    let (mut published, mut messages) = (Vec::new(), 0);
    while let Some(head) = queue.head() {
        messages += 1;
        assert_eq!(head.sequence(), messages, "each message has one number");
        assert!(messages >= BATCH_FROM as u64 || head.invalidation().count() == 1);
        assert!(encoded_len(head.invalidation()) <= BATCH_BYTES);
        let ticket = &tickets[published.len()];
        assert_eq!((ticket.position(), result_of(ticket)), (head.position(), None));
        queue.confirm(messages);
        assert_eq!(result_of(ticket), Some(Ok(())));
        published.extend_from_slice(head.invalidation().each());
    }
    assert!(published.iter().cloned().eq((0..20_000).map(key)));
    assert!(tickets.iter().all(|ticket| result_of(ticket) == Some(Ok(()))));
    assert!(messages < 150, "{messages} messages");
    assert_eq!(queue.state.lock().bytes, 0);
}

#[test]
fn a_flush_is_never_part_of_a_batch() {
    let queue = queue();
    for n in 0..2 * BATCH_FROM {
        queue.push(key(n));
    }
    queue.push(CacheInvalidation::Flush);
    queue.push(key(0));
    let last_two: Vec<_> =
        queue.state.lock().queue.iter().rev().take(2).map(|queued| queued.message.clone()).collect();
    assert_eq!(
        (last_two[1].invalidation(), last_two[0].invalidation()),
        (&CacheInvalidation::Flush, &key(0))
    );
}

#[test]
fn a_batch_that_the_bus_cannot_carry_becomes_a_flush() {
    let queue = queue();
    for n in 0..BATCH_FROM + 10 {
        queue.push(key(n));
    }
    for sequence in 1..BATCH_FROM as u64 {
        queue.confirm(sequence);
    }
    assert_eq!(queue.len(), 11);
    queue.failed(BATCH_FROM as u64, &Error::new(ErrorKind::Encode, "unknown"));
    assert_eq!((queue.len(), queue.replaced()), (1, 11));
    assert_eq!(*queue.head().unwrap().invalidation(), CacheInvalidation::Flush);
    queue.confirm(BATCH_FROM as u64);
    assert_eq!((queue.len(), queue.state.lock().bytes), (0, 0));
}

#[test]
fn a_message_in_transit_is_confirmed_by_the_flush_that_replaced_it() {
    let queue = queue();
    let first = queue.push(key(0));
    let in_transit = queue.head().unwrap();
    overflow(&queue);
    queue.confirm(in_transit.sequence());
    assert_eq!(queue.position().sequence(), 1);
    assert_eq!(queue.len(), 1, "the flush is still to be published");
    assert_eq!(result_of(&first), None);
    queue.confirm(queue.head().unwrap().sequence());
    assert_eq!(result_of(&first), Some(Ok(())));
    assert_eq!(queue.len(), 0);
}

#[test]
fn tickets_that_were_dropped_use_no_memory() {
    let queue = queue();
    let patient = queue.push(key(0));
    while queue.replaced() < 5 * (MAX_BYTES as u64 / 1_103) {
        queue.push(CacheInvalidation::Key("k".repeat(1_000)));
    }
    // The resolver of the last overflowing message is kept even if its ticket was dropped.
    let remembered = queue.state.lock().queue.iter().map(|queued| queued.resolvers.len()).max();
    assert_eq!(remembered, Some(2));
    assert_eq!(result_of(&patient), None);
    queue.failed(queue.head().unwrap().sequence(), &gone());
    assert_eq!(result_of(&patient), Some(Err(1)));
}

#[test]
fn a_message_that_the_bus_cannot_carry_becomes_a_flush() {
    let queue = queue();
    let (first, second) = (queue.push(key(1)), queue.push(key(2)));
    let cannot = Error::new(ErrorKind::Encode, "too long");
    queue.failed(1, &cannot);
    assert_eq!((result_of(&first), result_of(&second)), (None, None), "the flush has not been tried yet");
    let head = queue.head().unwrap();
    assert_eq!((head.sequence(), head.invalidation()), (1, &CacheInvalidation::Flush));
    assert_eq!(queue.replaced(), 1);
    queue.failed(1, &cannot);
    assert_eq!(result_of(&first), Some(Err(1)), "the bus cannot carry the flush either");
}

#[test]
fn the_position_contains_the_last_published_number() {
    let queue = queue();
    assert_eq!(queue.position(), CacheInvalidationMessage::new("a", 7, 0, CacheInvalidation::Position));
    queue.push(key(1));
    queue.push(key(2));
    assert_eq!(queue.position().sequence(), 0);
    queue.confirm(1);
    assert_eq!(queue.position().sequence(), 1);
}

#[test]
fn wait_for_work_ends_with_a_message_or_when_the_queue_is_closed() {
    let queue = queue();
    assert_eq!(queue.wait_for_work().now_or_never(), None);
    let mut waiting = Box::pin(queue.wait_for_work());
    assert_eq!(waiting.as_mut().now_or_never(), None);
    queue.push(key(1));
    assert_eq!(waiting.now_or_never(), Some(true));
    queue.close();
    assert_eq!(queue.wait_for_work().now_or_never(), Some(true), "one message is left");
    queue.confirm(1);
    assert_eq!(queue.wait_for_work().now_or_never(), Some(false));
}

#[test]
fn dropping_the_queue_fails_its_tickets() {
    let queue = queue();
    let ticket = queue.push(key(1));
    drop(queue);
    assert_eq!(result_of(&ticket), Some(Err(1)));
}

#[test]
fn barriers_share_a_message_but_never_the_one_that_is_being_published() {
    let queue = queue();
    let mut tickets = vec![queue.push_barrier()];
    queue.head();
    tickets.extend((0..1000).map(|_| queue.push_barrier()));
    assert!(!queue.has_invalidations());
    queue.confirm(1);
    assert!(tickets[0].outcome().is_some() && tickets[1].outcome().is_none());
    queue.confirm(2);
    assert!(tickets.iter().all(|ticket| ticket.outcome().is_some()) && queue.head().is_none());
}

fn write(keys: std::ops::Range<usize>) -> CacheInvalidation {
    CacheInvalidation::Batch(keys.map(key).collect())
}

/// Publishes everything. Returns the number of invalidations in each message.
fn sizes(queue: &PublishQueue) -> Vec<u64> {
    let heads = std::iter::from_fn(|| queue.head().inspect(|head| queue.confirm(head.sequence())));
    heads.map(|head| head.invalidation().count()).collect()
}

#[test]
fn waiting_writes_share_a_message_and_only_an_oversized_write_is_split() {
    let queue = PublishQueue::new("a", 7, Some(encoded_len(&write(0..5))), None);
    queue.push(write(0..2));
    queue.head();
    for targets in [1, 3, 2, 7] {
        queue.push(write(0..targets));
    }
    assert_eq!(sizes(&queue), [2, 1 + 3, 2, 5, 2]);
    assert_eq!(queue.state.lock().bytes, 0);
}

#[test]
fn a_bus_that_has_not_asked_for_batches_gets_single_targets() {
    let queue = queue();
    let ticket = queue.push(write(0..3));
    assert_eq!((ticket.position().sequence(), sizes(&queue)), (3, vec![1, 1, 1]));
}

#[derive(Debug)]
struct Connection(AtomicBool, Duration);

impl BusConnection for Connection {
    fn can_confirm(&self) -> bool {
        self.0.load(Ordering::SeqCst)
    }

    fn timeout(&self) -> Duration {
        self.1
    }

    fn timed_out(&self) -> Error {
        gone()
    }
}

#[test]
fn a_write_waits_as_soon_as_the_bus_can_confirm_again() {
    let connection = Arc::new(Connection(AtomicBool::new(false), Duration::MAX));
    let queue = PublishQueue::new("a", 7, None, Some(connection.clone()));
    queue.push(key(1));
    queue.failed(1, &gone());
    assert_eq!(result_of(&queue.push(key(2))), Some(Err(2)));
    connection.0.store(true, Ordering::SeqCst);
    let ticket = queue.push(key(3));
    queue.failed(1, &gone());
    queue.fail_overdue();
    assert_eq!(result_of(&ticket), None, "the attempt began during the outage");
    sizes(&queue);
    assert_eq!(result_of(&ticket), Some(Ok(())));
}

#[test]
fn the_timeout_also_counts_for_a_write_behind_others() {
    let connection = Arc::new(Connection(AtomicBool::new(true), Duration::ZERO));
    let queue = PublishQueue::new("a", 7, None, Some(connection));
    let tickets = [queue.push(key(1)), queue.push(key(2))];
    queue.fail_overdue();
    assert_eq!(tickets.each_ref().map(result_of), [Some(Err(1)), Some(Err(2))]);
    assert_eq!(sizes(&queue), [1, 1], "the invalidations are still sent");
}
