//! Durations as text: `5m` and `1h 30m` as in attributes, `1.5s`, `2 min`, or `PT5M` of ISO 8601.

use std::time::Duration;

use super::quantity::{Cause, Quantity, TOO_LARGE};

const SECOND: u64 = 1_000_000_000;

/// Reads a duration of up to 584 years.
pub(crate) fn parse_duration(text: &str) -> Result<Duration, Cause> {
    let text = text.trim();
    let Some(iso) = text.strip_prefix(['P', 'p']) else { return sum(text) };
    let (date, time) = iso.split_once(['T', 't']).unwrap_or((iso, ""));
    // An `M` means months in the date, and minutes in the time.
    let parts = format!("{} {}", date.replace(['M', 'm'], "months"), time.to_ascii_lowercase());
    sum(parts.trim())
}

/// Adds up the parts of a text such as `1h 30m`.
fn sum(mut rest: &str) -> Result<Duration, Cause> {
    let mut total = 0_u64;
    loop {
        let part = Quantity::take(&mut rest)?;
        // A zero at the end needs no unit.
        let nanos = if part.is_zero() && rest.is_empty() { 0 } else { part.times(nanos_of(part.unit)?)? };
        total = total.checked_add(nanos).ok_or(TOO_LARGE)?;
        if rest.is_empty() {
            return Ok(Duration::from_nanos(total));
        }
    }
}

/// The length of a unit in nanoseconds.
fn nanos_of(unit: &str) -> Result<u64, Cause> {
    let lower = unit.to_ascii_lowercase();
    let singular = match lower.strip_suffix('s') {
        // The `s` of `s`, `ms` and `ns` is no plural.
        Some(word) if word.chars().count() > 1 => word,
        _ => &lower,
    };
    Ok(match singular {
        "" => return Err("a number has no unit"),
        _ if unit == "M" => return Err("`M` may mean minutes or months"),
        "mo" | "month" | "y" | "yr" | "year" => return Err("months and years differ in length; use days"),
        "ns" | "nsec" | "nanosecond" => 1,
        "us" | "µs" | "usec" | "microsecond" => 1_000,
        "ms" | "msec" | "milli" | "millisecond" => 1_000_000,
        "s" | "sec" | "second" => SECOND,
        "m" | "min" | "minute" => 60 * SECOND,
        "h" | "hr" | "hour" => 3_600 * SECOND,
        "d" | "day" => 86_400 * SECOND,
        "w" | "week" => 7 * 86_400 * SECOND,
        _ => return Err("its unit is not known"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_read_as_people_type_them() {
        for (text, millis) in [
            ("5m", 300_000),
            ("1h 30m", 5_400_000),
            ("1d2h", 93_600_000),
            (" 250ms ", 250),
            ("1.5s", 1_500),
            ("2 min", 120_000),
            ("1 Minute 30 seconds", 90_000),
            ("PT5M", 300_000),
            ("P1DT0.5S", 86_400_500),
            ("0s", 0),
            ("7000us", 7),
            ("3000000ns", 3),
        ] {
            assert_eq!(parse_duration(text), Ok(Duration::from_millis(millis)), "{text}");
        }
        for wrong in [
            "",
            "soon",
            "5",
            "5M",
            "P5M",
            "PT",
            "1 year",
            "1h 30",
            "m5",
            "5x",
            "-5s",
            "1,5s",
            "300000d",
            "99999999999999999999s",
        ] {
            assert!(parse_duration(wrong).is_err(), "{wrong}");
        }
    }
}
