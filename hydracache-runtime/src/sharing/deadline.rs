//! The deadline that a value has inherited, on its way to another process.
//!
//! It follows the terms of the value, which are words of eight bytes. It has seven, so a release that does
//! not know it still reads the same words.

use std::time::Duration;

const BYTES: usize = 7;

/// Appends the time until the deadline to whole words, in microseconds. Seven bytes count 2,000 years.
pub(super) fn write(until_deadline: Duration, out: &mut Vec<u8>) {
    let micros = until_deadline.as_micros().min((1 << (8 * BYTES)) - 1);
    out.extend(&micros.to_le_bytes()[..BYTES]);
}

/// The time until the deadline, if one follows the words.
pub(super) fn read(words: &[u8]) -> Option<Duration> {
    let (_, rest) = words.as_chunks::<8>();
    if rest.len() != BYTES {
        return None;
    }
    let mut micros = [0; 8];
    micros[..BYTES].copy_from_slice(rest);
    Some(Duration::from_micros(u64::from_le_bytes(micros)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sharing::terms::Terms;

    #[test]
    fn a_deadline_leaves_the_terms_as_they_are() {
        let terms = [7_u64, 9].map(u64::to_le_bytes).concat();
        let mut both = terms.clone();
        write(Duration::from_secs(90), &mut both);
        assert_eq!((read(&terms), read(&both)), (None, Some(Duration::from_secs(90))));

        let mut known = Vec::new();
        Terms::read(&both).write(&mut known);
        assert_eq!(known, terms);
    }
}
