//! [`AuditReport`]: what the audit of a cache has found.

use std::time::Duration;

use serde::Serialize;

/// What the [`Audit`](crate::Audit) of a cache has found since it began. It contains keys, but no values.
#[derive(Debug, Clone, Default, Serialize)]
#[non_exhaustive]
pub struct AuditReport {
    /// No caller got a cached value. The numbers say what would have happened.
    pub dry_run: bool,
    /// The answers that were compared with the source.
    pub checked: u64,
    /// The checked answers that differed although no write explains it.
    pub outdated: u64,
    /// The answers that may or may not have been outdated: the sum of `undecided`, `not_repeatable`, `failed`
    /// and `skipped` of all functions.
    pub inconclusive: u64,
    /// The numbers of each function, sorted by name.
    pub functions: Vec<AuditedFunction>,
}

/// What the audit has found about one function.
#[derive(Debug, Clone, Default, Serialize)]
#[non_exhaustive]
pub struct AuditedFunction {
    /// The name of the function. For other reads, the first segment of their keys.
    pub name: String,
    /// The answers that were compared with the source.
    pub checked: u64,
    /// Those that differed although no write explains it.
    pub outdated: u64,
    /// Those that differed while a write was running that invalidates them, or within its `lag`.
    pub during_write: u64,
    /// Those that differed, and were invalidated during their check, or within the grace period by a manual
    /// call or another process. That may belong to the change, or to a later one.
    pub undecided: u64,
    /// Those that say nothing, because two runs in a row differed, or only an order or the rounding did.
    pub not_repeatable: u64,
    /// Answers that were not compared, because the source returned an error that may be an outage.
    pub failed: u64,
    /// Answers that were not compared, because that could run a function with `audit = false`.
    pub skipped: u64,
    /// The outdated answers by their age: up to each of [`AGES`](Self::AGES), and then all older ones.
    pub ages: [u64; Self::AGES.len() + 1],
    /// The sum of these ages in seconds.
    pub total_age_s: f64,
    /// The greatest of them in seconds.
    pub max_age_s: f64,
    /// The latest outdated answer that was not made of another outdated one.
    pub latest: Option<AuditFinding>,
}

/// An outdated answer.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct AuditFinding {
    /// Its key.
    pub key: String,
    /// The parts that differ, such as `value.name`.
    pub parts: Vec<String>,
    /// The probable cause: an argument that the key lacks, or else a change of the source. It names no write.
    pub likely_write: String,
    /// The fix.
    pub cure: String,
}

impl AuditReport {
    pub(crate) fn new(dry_run: bool, functions: Vec<AuditedFunction>) -> Self {
        let sum = |of: fn(&AuditedFunction) -> u64| functions.iter().map(of).sum();
        Self {
            dry_run,
            checked: sum(|one| one.checked),
            outdated: sum(|one| one.outdated),
            inconclusive: sum(|one| one.undecided + one.not_repeatable + one.failed + one.skipped),
            functions,
        }
    }
}

impl AuditedFunction {
    /// The upper bounds of [`ages`](Self::ages) in seconds. An age counts from the load: nobody knows when
    /// the source has changed.
    pub const AGES: [u64; 6] = [1, 10, 60, 600, 3_600, 86_400];

    pub(super) fn add_outdated(&mut self, answers: u32, age: Duration) {
        self.outdated += u64::from(answers);
        let bucket = Self::AGES.partition_point(|&bound| Duration::from_secs(bound) < age);
        self.ages[bucket] += u64::from(answers);
        self.total_age_s += f64::from(answers) * age.as_secs_f64();
        self.max_age_s = self.max_age_s.max(age.as_secs_f64());
    }
}
