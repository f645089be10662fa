//! Whether the loads of a function tend to miss their soft timeout.

/// So many timely answers make up for one soft timeout. The debt grows if over a quarter of the loads are
/// late. It fluctuates, so a source with only a fifth of late loads occasionally counts as late too.
const ANSWERS_PER_TIMEOUT: u64 = 3;

/// The recent soft timeouts of a function. The `limit` of each method is `max_extra_loads`.
#[derive(Default)]
pub(super) struct SoftTimeouts {
    in_a_row: u64,
    /// The timely answers that are missing to make up for the soft timeouts.
    answers_owed: u64,
}

impl SoftTimeouts {
    /// Records a load that has outlasted its soft timeout.
    pub(super) fn record(&mut self, limit: u64) {
        self.in_a_row += 1;
        // Without a cap, a long outage would count against the source long after its end.
        let most_owed = debt_of_late_source(limit).saturating_mul(2);
        self.answers_owed = (self.answers_owed + ANSWERS_PER_TIMEOUT).min(most_owed);
    }

    pub(super) fn record_timely_answer(&mut self) {
        self.in_a_row = 0;
        self.answers_owed = self.answers_owed.saturating_sub(1);
    }

    /// Whether the latest `limit` loads were all late.
    pub(super) fn are_unbroken(&self, limit: u64) -> bool {
        self.in_a_row >= limit
    }

    /// Whether more than a quarter of the recent loads were late.
    pub(super) fn are_frequent(&self, limit: u64) -> bool {
        self.answers_owed >= debt_of_late_source(limit)
    }
}

/// The debt from which a source counts as late: that of twice `limit` soft timeouts. A source that only has a
/// slow tail seldom has so many close together.
fn debt_of_late_source(limit: u64) -> u64 {
    limit.saturating_mul(2 * ANSWERS_PER_TIMEOUT)
}
