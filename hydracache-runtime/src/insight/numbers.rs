//! Numbers for reports: floating point, milliseconds, four digits.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The closest floating-point number.
#[allow(clippy::cast_precision_loss, reason = "reports show at most four digits")]
pub(crate) fn float(number: u64) -> f64 {
    number as f64
}

/// A part of a whole; 0 if the whole is 0.
pub(crate) fn ratio(part: u64, whole: u64) -> f64 {
    if whole == 0 { 0.0 } else { rounded(float(part) / float(whole)) }
}

/// Nanoseconds as milliseconds.
pub(crate) fn millis(nanos: f64) -> f64 {
    rounded(nanos / 1e6)
}

/// A time as people say it: `110 ns`, `1.6 s`, `4 min`.
pub(crate) fn spell(nanos: f64) -> String {
    const UNITS: [(f64, &str); 6] =
        [(3_600e9, "h"), (60e9, "min"), (1e9, "s"), (1e6, "ms"), (1e3, "µs"), (1.0, "ns")];
    let (size, unit) = UNITS.into_iter().find(|(size, _)| nanos >= *size).unwrap_or((1.0, "ns"));
    let value = nanos / size;
    // A value below ten gets one decimal, unless that would be `.0`.
    let has_decimal = value < 9.95 && (value - value.round()).abs() >= 0.05;
    let decimals = usize::from(has_decimal);
    format!("{value:.decimals$} {unit}")
}

/// The number with four significant digits, so that reports stay small. 0 if it is not finite.
pub(crate) fn rounded(number: f64) -> f64 {
    if number == 0.0 || !number.is_finite() {
        return 0.0;
    }
    #[allow(clippy::cast_possible_truncation, reason = "a logarithm is small")]
    let digits = 3 - number.abs().log10().floor() as i32;
    let scale = f64::powi(10.0, digits.abs());
    // Multiply and divide by whole powers of ten only: others cannot be represented exactly.
    if digits >= 0 { (number * scale).round() / scale } else { (number / scale).round() * scale }
}

/// Milliseconds since 1970, as in JavaScript.
pub(crate) fn unix_millis(at: SystemTime) -> u64 {
    whole_millis(at.duration_since(UNIX_EPOCH).unwrap_or_default())
}

pub(crate) fn whole_millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_have_one_unit() {
        for (nanos, text) in [
            (110.0, "110 ns"),
            (1.6e9, "1.6 s"),
            (30e9, "30 s"),
            (240e9, "4 min"),
            (5_400e9, "1.5 h"),
            (14.2e6, "14 ms"),
            (0.2, "0.2 ns"),
        ] {
            assert_eq!(spell(nanos), text);
        }
    }

    #[test]
    fn four_digits_are_kept() {
        for (number, expected) in [
            (0.0, 0.0),
            (1.0, 1.0),
            (0.123_456, 0.1235),
            (123_456.0, 123_500.0),
            (99_999.0, 100_000.0),
            (-2.34567, -2.346),
        ] {
            assert!((rounded(number) - expected).abs() < 1e-9, "{number}: {}", rounded(number));
        }
        assert_eq!(ratio(1, 0).to_bits(), 0);
        assert!((millis(1_500_000.0) - 1.5).abs() < 1e-9);
    }
}
