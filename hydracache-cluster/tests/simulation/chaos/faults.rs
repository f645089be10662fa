//! Faults: pauses, crashes, power failures, cut connections, and leaders that are replaced.

use super::{ChaosEvent, Cut};
use crate::world::{Event, Input, MS, SECOND, Time, World};

impl World {
    pub(super) fn fault(&mut self) {
        if self.faults_are_over() {
            return;
        }
        let every = self.plan().fault_every;
        let delay = self.random.range(every / 4, every * 2);
        self.after(delay, Event::Chaos(ChaosEvent::Fault));
        let node = match self.leader() {
            Some(leader) if self.random.chance(400) => leader,
            _ => self.any_node(),
        };
        let longest = self.random.pick(&[300, 2_000, 9_000]);
        let time = self.random.range(50, longest) * MS;
        match self.random.range(0, 12) {
            0..=2 => {
                self.pause(node);
                let rest = self.plan().faults_end - self.now;
                self.after(time.min(rest), Event::Resume(node));
            }
            3..=5 => self.crash(node, time),
            6 if self.plan().power_failures => self.fail_power_everywhere(time),
            7 | 8 => self.depose(time),
            _ => {
                let cut = self.random.pick(&[Cut::Sent, Cut::Received, Cut::Both]);
                let other = self.any_node();
                if other == node {
                    self.isolate(node, cut, time);
                } else {
                    say!(
                        self,
                        "{} has no connection to {} for {} ms",
                        self.name(node),
                        self.name(other),
                        time / MS
                    );
                    self.cut_between(node, other, cut, time);
                }
            }
        }
    }

    fn crash(&mut self, node: usize, time: Time) {
        if self.nodes[node].process.is_none() {
            return;
        }
        if self.random.chance(200) && !self.nodes[node].paused {
            self.input(node, Input::Release);
            if self.random.chance(500) {
                self.input(node, Input::Leave);
            }
        }
        let power_failure = self.plan().power_failures && self.random.chance(700);
        self.kill(node, power_failure);
        self.after(time, Event::Restart(node));
    }

    fn fail_power_everywhere(&mut self, time: Time) {
        for node in 0..self.nodes.len() {
            if self.nodes[node].process.is_some() {
                self.kill(node, true);
                let delay = time / 4 + self.random.range(0, 500 * MS);
                self.after(delay, Event::Restart(node));
            }
        }
    }

    /// A node has applied a change of the members. A power failure shortly afterwards could make it forget.
    pub(crate) fn disturb_change(&mut self, node: usize) {
        if self.plan().power_failures && self.random.chance(50) {
            let delay = self.random.range(0, 30 * MS);
            self.after(delay, Event::Chaos(ChaosEvent::PowerFailure(node)));
        }
    }

    /// The leader hands over and then hears nothing from its successor, or somebody else does not.
    fn depose(&mut self, time: Time) {
        let Some(leader) = self.leader().filter(|leader| !self.nodes[*leader].paused) else { return };
        let voters: Vec<u64> = self.voters();
        let heir = self.random.pick(&voters);
        self.hand_over(leader, heir);
        let time = time.max(SECOND);
        if self.random.chance(500) {
            let cut = self.random.pick(&[Cut::Received, Cut::Both]);
            let delay = self.random.range(0, 10 * MS);
            self.after(delay, Event::Chaos(ChaosEvent::Isolate(leader, cut, time)));
            return;
        }
        let deaf = self.any_node();
        say!(self, "{} hears only {} for {} ms", self.name(deaf), self.name(leader), time / MS);
        for other in (0..self.nodes.len()).filter(|other| *other != leader) {
            self.cut_between(deaf, other, Cut::Received, time);
        }
    }

    pub(super) fn hand_over(&mut self, leader: usize, heir: u64) {
        say!(self, "{} hands over to n{heir}", self.name(leader));
        let now = self.clock(leader);
        self.with_member(leader, |member| member.transfer_leadership(now, heir));
    }

    pub(super) fn isolate(&mut self, node: usize, cut: Cut, time: Time) {
        say!(self, "{} is cut off ({cut:?}) for {} ms", self.name(node), time / MS);
        for other in 0..self.nodes.len() {
            if other != node {
                self.cut_between(node, other, cut, time);
            }
        }
    }

    fn cut_between(&mut self, node: usize, other: usize, cut: Cut, time: Time) {
        if cut != Cut::Received {
            self.cut(node, other, time);
        }
        if cut != Cut::Sent {
            self.cut(other, node, time);
        }
    }

    /// Heals all faults, and starts every node that can start.
    pub(super) fn end_faults(&mut self) {
        say!(self, "all faults end");
        self.heal();
        let conditions = &mut self.conditions;
        (conditions.lost, conditions.slow, conditions.slow_disk, conditions.stalls) = (0, 0, 0, 0);
        for node in 0..self.nodes.len() {
            self.resume(node);
            self.start(node);
        }
        self.discover();
    }

    /// Tells the clients which members run. All that a client knows may be gone for good.
    fn discover(&mut self) {
        let members: Vec<u64> = (0..self.nodes.len())
            .filter(|node| self.member(*node).is_some())
            .map(|node| node as u64 + 1)
            .collect();
        for node in 0..self.nodes.len() {
            for member in &members {
                self.input(node, Input::Discovered(*member));
            }
        }
    }
}
