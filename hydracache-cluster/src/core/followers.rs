//! The clients that follow the log through this member.

use std::collections::BTreeMap;
use std::time::Duration;

use super::invalidations::Invalidations;
use super::message::Message;
use super::timing::FOLLOW;
use crate::fault_injection::{PlantedBug, planted};
use crate::raft::{Checkpoint, EntryKind, SavedLog};
use crate::registry::{NodeChange, ProcessId};

/// The largest answer in bytes, unless it contains a single entry.
const ANSWER_BYTES: usize = 1024 * 1024;

/// The questions of clients that are not answered yet, at most one for each client.
#[derive(Debug, Default)]
pub(super) struct Followers(BTreeMap<ProcessId, Question>);

#[derive(Debug)]
struct Question {
    applied: u64,
    epoch: u64,
    registry_epoch: u64,
    asked_at: Duration,
}

impl Followers {
    /// A client asks for the log after `applied`. It knows the members of `epoch`, and the registry of
    /// `registry_epoch`.
    pub(super) fn ask(
        &mut self,
        process: ProcessId,
        applied: u64,
        epoch: u64,
        registry_epoch: u64,
        now: Duration,
    ) {
        self.0.insert(process, Question { applied, epoch, registry_epoch, asked_at: now });
    }

    /// The answers that can be given now.
    pub(super) fn answers(&mut self, own: &Checkpoint, log: &SavedLog, now: Duration) -> Vec<Message> {
        let mut answers = Vec::new();
        self.0.retain(|process, question| {
            let over = now >= question.asked_at + FOLLOW;
            let behind = own.index < question.applied;
            if behind && planted(PlantedBug::ClientGoesBack) {
                answers.push(question.answer(*process, own, own.index, Invalidations::Everything));
                return false;
            }
            // A client that gets no answer asks another member, which may have more of the log.
            if behind || (own.index == question.applied && !over) {
                return !over;
            }
            let (to, invalidations) = between(log, question.applied, own.index);
            answers.push(question.answer(*process, own, to, invalidations));
            false
        });
        answers
    }
}

impl Question {
    fn answer(&self, process: ProcessId, own: &Checkpoint, to: u64, invalidations: Invalidations) -> Message {
        let members = (self.epoch < own.members.epoch).then(|| own.members.clone());
        let registry = (self.registry_epoch < own.registry.nodes().epoch()).then(|| own.registry.clone());
        Message::Followed { process, from: self.applied, to, invalidations, members, registry }
    }
}

/// The invalidations after `from`, up to `to` or to the largest size, and how far they reach.
fn between(log: &SavedLog, from: u64, to: u64) -> (u64, Invalidations) {
    let mut invalidations = Invalidations::NONE;
    let mut bytes = 0;
    for index in from + 1..=to {
        let Some(entry) = log.entry(index) else {
            // A checkpoint has replaced the entry.
            return (to, Invalidations::Everything);
        };
        bytes += entry.data.len();
        if bytes > ANSWER_BYTES && index > from + 1 {
            return (index - 1, invalidations);
        }
        if entry.kind == EntryKind::Data && !entry.data.is_empty() && !NodeChange::is_entry(&entry.data) {
            invalidations.extend(Invalidations::from_entry(&entry.data));
        }
    }
    (to, invalidations)
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;
    use crate::raft::{LogEntry, LogWrite, Members};

    const START: Duration = Duration::from_secs(1);
    const CLIENT: ProcessId = ProcessId(9);

    /// A log whose entry `i` invalidates `sizes[i]` bytes. It begins after a checkpoint at index 1.
    fn log(sizes: &[usize]) -> (SavedLog, Checkpoint) {
        let mut log = SavedLog::founding(Members::founding([1], []));
        let entry = |(after, size): (usize, &usize)| {
            let invalidations = Invalidations::Listed(vec![Bytes::from(vec![0; *size])]);
            let data = invalidations.to_entry().into();
            LogEntry { index: after as u64 + 2, term: 1, kind: EntryKind::Data, data }
        };
        let entries = sizes.iter().enumerate().map(entry).collect();
        log.write(LogWrite { entries, ..LogWrite::default() });
        let applied = Checkpoint { index: log.last_index(), ..log.checkpoint.clone() };
        (log, applied)
    }

    /// What a client gets that has applied the log up to `applied`: the position and the number of
    /// invalidations.
    fn answer(sizes: &[usize], applied: u64, now: Duration) -> Option<(u64, Option<usize>)> {
        let (log, own) = log(sizes);
        let mut followers = Followers::default();
        followers.ask(CLIENT, applied, 1, 0, START);
        let answers = followers.answers(&own, &log, now);
        assert!(followers.answers(&own, &log, START).is_empty(), "one answer for each question");
        answers.into_iter().next().map(|message| match message {
            Message::Followed { to, invalidations: Invalidations::Listed(list), .. } => {
                (to, Some(list.len()))
            }
            Message::Followed { to, invalidations: Invalidations::Everything, .. } => (to, None),
            other => panic!("{other:?}"),
        })
    }

    #[test]
    fn a_client_gets_what_it_lacks() {
        assert_eq!(answer(&[5, 5, 5], 2, START), Some((4, Some(2))));
    }

    #[test]
    fn a_client_that_lacks_compacted_entries_invalidates_everything() {
        assert_eq!(answer(&[5, 5, 5], 0, START), Some((4, None)));
    }

    #[test]
    fn a_long_answer_is_cut_but_has_at_least_one_entry() {
        assert_eq!(answer(&[ANSWER_BYTES, 5], 1, START), Some((2, Some(1))));
        assert_eq!(answer(&[5, ANSWER_BYTES, 5], 1, START), Some((2, Some(1))));
    }

    #[test]
    fn without_news_the_answer_comes_after_a_second() {
        assert_eq!(answer(&[5], 2, START + FOLLOW / 2), None);
        assert_eq!(answer(&[5], 2, START + FOLLOW), Some((2, Some(0))));
    }

    #[test]
    fn a_member_that_is_behind_gives_no_answer() {
        assert_eq!(answer(&[5], 3, START + FOLLOW), None);
    }
}
