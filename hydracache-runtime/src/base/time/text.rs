//! Durations as text, as in attributes: `5m`, `1h 30m`, `250ms`.

use std::time::Duration;

/// Reads a duration. `None` if the text is not one, if it is zero, or if it is longer than 584 years.
pub(crate) fn read_duration(text: &str) -> Option<Duration> {
    let mut total = 0_u64;
    let mut rest = text.trim();
    while !rest.is_empty() {
        let unit = rest.find(|c: char| !c.is_ascii_digit())?;
        let end = rest[unit..].find(|c: char| !c.is_ascii_alphabetic()).map_or(rest.len(), |end| unit + end);
        let nanos: u64 = match &rest[unit..end] {
            "ns" => 1,
            "us" => 1_000,
            "ms" => 1_000_000,
            "s" => 1_000_000_000,
            "m" => 60 * 1_000_000_000,
            "h" => 3_600 * 1_000_000_000,
            "d" => 86_400 * 1_000_000_000,
            _ => return None,
        };
        total = total.checked_add(rest[..unit].parse::<u64>().ok()?.checked_mul(nanos)?)?;
        rest = rest[end..].trim_start();
    }
    Some(Duration::from_nanos(total)).filter(|duration| !duration.is_zero())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_read_as_in_attributes() {
        for (text, millis) in [
            ("5m", 300_000),
            ("1h 30m", 5_400_000),
            ("1d2h", 93_600_000),
            (" 250ms ", 250),
            ("7000us", 7),
            ("3000000ns", 3),
        ] {
            assert_eq!(read_duration(text), Some(Duration::from_millis(millis)), "{text}");
        }
        for wrong in
            ["", "soon", "5", "5 m", "m5", "5x", "-5s", "1.5s", "0s", "300000d", "99999999999999999999s"]
        {
            assert_eq!(read_duration(wrong), None, "{wrong}");
        }
    }
}
