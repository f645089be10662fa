//! The commands that wait while the caches execute invalidations.
//!
//! That can take long: a prefix visits every entry, and dropping a value runs the user's code. Raft goes on
//! meanwhile. But this node reports, confirms, and asks for or takes a lease only after what came before.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::inputs::Waker;
use super::shared::Shared;
use crate::core::{Command, Invalidations, Message};
use crate::fault_injection::{PlantedBug, planted};

/// If more commands wait, one flush replaces their invalidations.
const LONGEST: usize = 100_000;

#[derive(Debug)]
pub(super) struct Backlog {
    commands: VecDeque<Command>,
    /// The position that the caches are reaching, and whether they have.
    running: Option<(u64, Arc<AtomicBool>)>,
    /// The position that the caches have reached.
    pub(super) position: u64,
    waker: Waker,
    /// A bug, if it was planted on the thread that has started the node.
    reports_early: bool,
}

impl Backlog {
    pub(super) fn new(waker: Waker) -> Self {
        Self {
            commands: VecDeque::new(),
            running: None,
            position: 0,
            waker,
            reports_early: planted(PlantedBug::ReportBeforeInvalidation),
        }
    }

    /// Keeps a command for its turn. Returns it if it says nothing about the caches of this node, and need
    /// not wait for them.
    pub(super) fn add(&mut self, command: Command) -> Option<Command> {
        match command {
            Command::Save(_)
            | Command::Send { message: Message::Raft(_) | Message::GrantLease { .. }, .. }
            | Command::SetMembers(_)
            | Command::MembersSettled { .. }
            | Command::NotConfirmed { .. }
            | Command::Stop(_) => return Some(command),
            Command::Send { .. } if self.reports_early => return Some(command),
            _ => self.commands.push_back(command),
        }
        if self.commands.len() > LONGEST {
            self.shorten();
        }
        None
    }

    /// Passes invalidations to the caches, and returns the next other command whose turn has come.
    pub(super) fn next(&mut self, shared: &Shared) -> Option<Command> {
        loop {
            if let Some((position, _)) = self.running.take_if(|(_, is_done)| is_done.load(Ordering::Acquire))
            {
                shared.gate.finish(position);
                self.position = position;
            }
            if self.running.is_some() {
                return None;
            }
            match self.commands.pop_front()? {
                Command::Apply { position, invalidations } => {
                    shared.gate.begin(position);
                    let is_done = shared.subscriptions.deliver(
                        shared.membership.cluster(),
                        &invalidations,
                        &self.waker,
                    );
                    self.running = Some((position, is_done));
                }
                other => return Some(other),
            }
        }
    }

    /// Forgets the leases that were granted and not taken yet.
    pub(super) fn drop_leases(&mut self) {
        self.commands.retain(|command| !matches!(command, Command::SetLease { .. }));
    }

    /// Invalidating earlier and more is safe, and any message may get lost.
    fn shorten(&mut self) {
        let mut last = None;
        self.commands.retain(|command| {
            if let Command::Apply { position, .. } = command {
                last = Some(*position);
            }
            !matches!(command, Command::Apply { .. } | Command::Send { .. })
        });
        if let Some(position) = last {
            self.commands.push_front(Command::Apply { position, invalidations: Invalidations::Everything });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::inputs::Inputs;
    use super::*;

    #[test]
    fn a_long_backlog_becomes_one_flush_before_everything_else() {
        let (mut backlog, confirm) =
            (Backlog::new(Inputs::new().0.waker()), Command::Confirm { ticket: 1, position: 1 });
        backlog.add(confirm.clone());
        let last = LONGEST as u64;
        for position in 1..=last {
            assert_eq!(backlog.add(Command::Apply { position, invalidations: Invalidations::NONE }), None);
        }
        assert_eq!(
            backlog.commands,
            [Command::Apply { position: last, invalidations: Invalidations::Everything }, confirm]
        );
    }
}
