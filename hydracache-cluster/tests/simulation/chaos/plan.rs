//! What one random simulation is like.

use crate::random::Random;
use crate::world::{Conditions, MS, SECOND, Time};

#[derive(Debug, Clone)]
pub(crate) struct Plan {
    pub(crate) voters: u64,
    pub(crate) learners: u64,
    pub(crate) clients: u64,
    pub(crate) conditions: Conditions,
    /// The mean time between two faults.
    pub(crate) fault_every: Time,
    /// The mean time between two changes of the members.
    pub(crate) change_every: Time,
    pub(crate) power_failures: bool,
    pub(crate) faults_end: Time,
    pub(crate) first_write: Time,
    /// The simulation continues without faults, to see whether the cluster works again.
    pub(crate) recovers: bool,
}

impl Plan {
    pub(crate) fn draw(random: &mut Random) -> Self {
        let mut plan = Self {
            voters: random.pick(&[1, 1, 2, 3, 3, 3, 3, 5]),
            learners: random.pick(&[0, 0, 1, 2]),
            clients: random.pick(&[0, 1, 1, 2]),
            conditions: Conditions {
                lost: random.pick(&[0, 10, 100]),
                doubled: random.pick(&[0, 10, 100]),
                slow: random.pick(&[0, 10, 100, 300]),
                slow_disk: random.pick(&[0, 50]),
                stalls: random.pick(&[0, 1, 10]),
                at_peers: random.pick(&[0, 300, 700]),
                load_time: 0,
                pipelined: random.chance(500),
                early_times: random.chance(500),
                encoded: random.chance(20),
                registers: true,
                log_entries: random.pick(&[3, 10, 1_000]),
            },
            fault_every: random.pick(&[300, 1_000, 3_000]) * MS,
            change_every: random.pick(&[500, 2_000, 8_000, 1_000_000]) * MS,
            power_failures: random.chance(600),
            faults_end: 30 * SECOND,
            first_write: 100 * MS,
            recovers: random.chance(250),
        };
        if random.chance(50) {
            // A founder that grows before there is any traffic. Otherwise the next write would save the
            // commit index.
            (plan.voters, plan.learners, plan.power_failures) = (1, 0, true);
            (plan.first_write, plan.change_every) = (8 * SECOND, 500 * MS);
        }
        plan
    }
}
