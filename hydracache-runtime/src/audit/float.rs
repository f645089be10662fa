//! Reads a printed float. The exact parser of `std` adds 15 kB to each program, and the audit needs no
//! exact one: it allows for far more rounding than this one causes.

/// The value of a text such as `-1.5`, `.5` or `2e-7`. `None` for any other text, also for `inf` and `NaN`.
pub(super) fn read_float(text: &str) -> Option<f64> {
    let (number, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let unsigned = number.strip_prefix(['-', '+']).unwrap_or(number);
    let (whole, decimals) = unsigned.split_once('.').unwrap_or((unsigned, ""));
    if whole.is_empty() && decimals.is_empty() {
        return None;
    }
    let (mut digits, mut power) = (0_f64, f64::from(exponent.parse::<i32>().ok()?));
    for (at, digit) in whole.chars().chain(decimals.chars()).enumerate() {
        let digit = f64::from(digit.to_digit(10)?);
        // Further digits change nothing but the magnitude, and could overflow.
        if digits < 1e20 {
            digits = digits * 10.0 + digit;
        } else {
            power += 1.0;
        }
        if at >= whole.len() {
            power -= 1.0;
        }
    }
    #[allow(clippy::cast_possible_truncation, reason = "the power is whole, and limited here")]
    let scale = 10_f64.powi(power.abs().min(308.0) as i32);
    let value = if power < 0.0 { digits / scale } else { digits * scale };
    Some(if number.starts_with('-') { -value } else { value })
}

#[cfg(test)]
mod tests {
    use proptest::num::f64::{NEGATIVE, NORMAL, POSITIVE, SUBNORMAL, ZERO};
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn the_result_is_close_to_the_printed_float(float in POSITIVE | NEGATIVE | NORMAL | SUBNORMAL | ZERO) {
            for text in [format!("{float:?}"), format!("{float}")] {
                let error = (read_float(&text).unwrap() - float).abs();
                prop_assert!(error <= 32.0 * f64::EPSILON * float.abs().max(1e-200), "{text}");
            }
        }
    }

    #[test]
    fn it_accepts_the_same_finite_numbers_as_std() {
        let numbers = ["0", "0.1", "100", "+.5", "5.", "-2E3", "1e-3", "1e+3"];
        for text in
            numbers.into_iter().chain(["", ".", "-", "e5", "1e", "1.2.3", "1 .5", "--1", "١.٥", "v1.5"])
        {
            assert_eq!(read_float(text), text.parse().ok(), "{text}");
        }
    }
}
