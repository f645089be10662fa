//! Limits on the instructions of a call, and on how they grow with its input.

use crate::case::measured_function;
use crate::number::whole;
use crate::valgrind::{self, Limited};
use crate::{calls, crowds, keys, lists, tiers};

/// The option that makes only our calls of a case.
pub(crate) const CHILD: &str = "--count";

/// A case, its size, the number of calls that are counted, and the most instructions of one.
const LIMITS: &[(&str, u64, u64, u64)] = &[
    (calls::MISS, 1_000, 2_000, 0),
    (calls::WRITE, 10, 1_000, 0),
    (calls::TENANTS, 100, 10, 0),
    (calls::TENANTS, 1_000, 10, 0),
    (calls::QUERY, 1_000, 1_000, 0),
    (keys::ANY_CASE, 420, 1_000, 0),
    (keys::UUIDS, 100, 1_000, 0),
    (keys::SERIALIZED, 1, 1_000, 0),
    (keys::MAP, 3, 1_000, 0),
    (keys::URL, 600, 1_000, 0),
    (lists::LIST, 1_000, 1_000, 0),
    (lists::PAGE, 1_000, 1_000, 0),
    (lists::ENTITIES, 1_000, 10, 0),
    (tiers::BYTES, 100_000, 10, 0),
    (tiers::UPLOAD, 100_000, 10, 0),
    (tiers::TEXT, 100_000, 10, 0),
    (crowds::FAILURES, 200, 1, 0),
    (crowds::FAILURES, 2_000, 1, 0),
];

pub(crate) fn check() -> Result<(), String> {
    let mut lines = Vec::new();
    for &(case, size, calls, limit) in LIMITS {
        let arguments = [CHILD, case, &size.to_string(), &calls.to_string()];
        let instructions = valgrind::count_in(measured_function(), &arguments)? / calls;
        lines.push(Limited { name: format!("{case}, n = {}", whole(size)), instructions, limit });
    }
    valgrind::check(&lines)
}
