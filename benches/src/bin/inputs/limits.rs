//! Limits on the instructions of a call, and on how they grow with its input.

use crate::case::measured_function;
use crate::number::whole;
use crate::valgrind::{self, Limited};
use crate::{calls, crowds, keys, lists, tiers};

/// The option that makes only our calls of a case.
pub(crate) const CHILD: &str = "--count";

/// A case, its size, the number of calls that are counted, and the most instructions of one.
const LIMITS: &[(&str, u64, u64, u64)] = &[
    (calls::MISS, 1_000, 2_000, 8_700),
    (calls::WRITE, 10, 1_000, 12_700),
    (calls::TENANTS, 100, 10, 600_000),
    (calls::TENANTS, 1_000, 10, 5_800_000),
    (calls::QUERY, 1_000, 1_000, 4_600),
    (keys::ANY_CASE, 420, 1_000, 5_100),
    (keys::UUIDS, 100, 1_000, 12_500),
    (keys::SERIALIZED, 1, 1_000, 4_400),
    (keys::MAP, 3, 1_000, 3_200),
    (keys::URL, 600, 1_000, 2_600),
    (lists::LIST, 1_000, 1_000, 3_500),
    (lists::PAGE, 1_000, 1_000, 2_200),
    (lists::ENTITIES, 1_000, 10, 1_750_000),
    (tiers::BYTES, 100_000, 10, 930_000),
    (tiers::UPLOAD, 100_000, 10, 62_000_000),
    (tiers::TEXT, 100_000, 10, 640_000),
    (crowds::FAILURES, 200, 1, 7_100_000),
    (crowds::FAILURES, 2_000, 1, 66_000_000),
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
