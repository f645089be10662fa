//! A search for one byte that is quick for keys and tags. `contains` needs 100 instructions for 24 bytes.

const ONES: u64 = u64::from_ne_bytes([1; 8]);

/// Whether the text has this ASCII character.
#[inline]
pub(crate) fn has_byte(text: &str, byte: u8) -> bool {
    let bytes = text.as_bytes();
    let Some(last) = bytes.last_chunk() else { return bytes.contains(&byte) };
    let is_in = |word: &[u8; 8]| {
        let differences = u64::from_ne_bytes(*word) ^ (ONES * u64::from(byte));
        differences.wrapping_sub(ONES) & !differences & (ONES << 7) != 0
    };
    is_in(last) || bytes.as_chunks().0.iter().any(is_in)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_finds_a_byte_at_each_position_and_no_other() {
        for length in 0..40 {
            for other in ["$", "&", "\0", "\u{a5}"] {
                assert!(!has_byte(&other.repeat(length), b'%'));
                for before in 0..=length {
                    assert!(has_byte(
                        &format!("{}%{}", other.repeat(before), other.repeat(length - before)),
                        b'%'
                    ));
                }
            }
        }
    }
}
