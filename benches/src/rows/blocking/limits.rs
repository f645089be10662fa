//! Limits on the instructions of a `#[memoize]` call. Its fast paths rely on the optimiser, so no test would
//! notice their loss.

use super::cases::measured_function;
use super::context::CONTEXT;
use super::libraries::MEMOIZE;
use super::{CHILD, sample_in_child};
use crate::valgrind::{Limited, count_in};

/// A column, a line, and the most instructions that one operation may take.
const LIMITS: [(&str, &str, u64); 6] = [
    (MEMOIZE, "a hit with a number", 107),
    (MEMOIZE, "a hit with a string", 195),
    (MEMOIZE, "a miss with a number", 400),
    (MEMOIZE, "a state of a recursion", 490),
    (CONTEXT, "50 grids of 60 × 60", 400),
    (CONTEXT, "50,000 grids of 2 × 2", 360),
];

pub(crate) fn count() -> Result<Vec<Limited>, String> {
    let mut lines = Vec::new();
    for (library, case, limit) in LIMITS {
        let total = count_in(measured_function(), &[&format!("--{CHILD}"), case, library])?;
        let instructions = total / sample_in_child(case, library).operations;
        lines.push(Limited { name: format!("{library}: {case}"), instructions, limit });
    }
    Ok(lines)
}
