//! Differences that need not come from a change of the source.

use std::time::SystemTime;

use crate::base::platform::wall_clock;
use crate::entry::parts::Tree;

/// What programs put between the items of a collection that they join. Leaves are printed with `Debug`.
const SEPARATORS: [&str; 7] = [",", ";", "|", "&", "\\n", "\\t", " "];

/// A number that is this close to the present time may be a timestamp, in seconds.
const NEAR_NOW: f64 = 2.0 * 86_400.0;

/// Whether two sorted trees differ only by rounding, or by the order of the items in a string.
pub(super) fn are_alike(one: &Tree, other: &Tree) -> bool {
    match (one, other) {
        _ if one == other => true,
        (Tree::Float(one, is_single), Tree::Float(other, _)) => are_close(one, other, *is_single),
        (Tree::Leaf(one), Tree::Leaf(other)) => {
            // Only a string is printed with quotes. The digits of a number are no items.
            one.starts_with('"')
                && characters(one) == characters(other)
                && SEPARATORS.iter().any(|by| items(one, by) == items(other, by))
        }
        (Tree::List(one), Tree::List(other)) => {
            one.len() == other.len() && one.iter().zip(other).all(|(one, other)| are_alike(one, other))
        }
        (Tree::Parts(name, one), Tree::Parts(other_name, other)) => {
            name == other_name
                && one.len() == other.len()
                && one.iter().zip(other).all(|((step, part), (other_step, other_part))| {
                    step == other_step && are_alike(part, other_part)
                })
        }
        _ => false,
    }
}

/// Whether two printed floats differ only by rounding, as a sum does if its terms come in another order.
/// `is_single` is true for an `f32`.
fn are_close(one: &str, other: &str, is_single: bool) -> bool {
    let (Ok(one), Ok(other)) = (one.parse::<f64>(), other.parse::<f64>()) else { return false };
    let tolerance = if is_single { 16.0 * f64::from(f32::EPSILON) } else { 1_024.0 * f64::EPSILON };
    let difference = (one - other).abs();
    // A sum near zero has the error of its larger terms, so the scale is never below 1.
    let scale = one.abs().max(other.abs()).max(1.0);
    difference.is_finite() && difference <= tolerance * scale
}

/// The characters of a text, sorted.
fn characters(text: &str) -> Vec<char> {
    let mut all: Vec<char> = text.chars().collect();
    all.sort_unstable();
    all
}

/// The items between the separators, sorted, and without the quotes and brackets around them.
fn items<'a>(text: &'a str, separator: &str) -> Vec<&'a str> {
    let is_around = |c: char| c.is_whitespace() || "\"\\[]{}()".contains(c);
    let mut items: Vec<_> = text.split(separator).map(|item| item.trim_matches(is_around)).collect();
    items.sort_unstable();
    items
}

/// What the difference between two printed values looks like, if not like a change of the source.
pub(super) fn looks_like(cached: &str, now: &str) -> Option<&'static str> {
    if is_time(cached) && is_time(now) {
        Some("a time")
    } else if now.starts_with('"') && characters(cached) == characters(now) {
        Some("another order")
    } else {
        None
    }
}

/// Whether the text contains a Unix time near the present, or a time of day.
fn is_time(text: &str) -> bool {
    let now = wall_clock().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs_f64();
    let mut numbers = text.split(|c: char| !c.is_ascii_digit()).filter_map(|digits| digits.parse().ok());
    numbers.any(|number| is_near(number, now)) || text.as_bytes().windows(8).any(is_time_of_day)
}

/// Whether the number is near `now` as a Unix time in seconds, milliseconds, microseconds or nanoseconds.
fn is_near(number: f64, now: f64) -> bool {
    [1.0, 1e3, 1e6, 1e9].iter().any(|per_second| (number / per_second - now).abs() < NEAR_NOW)
}

/// Whether these eight bytes have the form of `09:30:00`.
fn is_time_of_day(part: &[u8]) -> bool {
    part.iter().zip(b"00:00:00").all(|(byte, form)| match form {
        b'0' => byte.is_ascii_digit(),
        _ => byte == form,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn alike<T: serde::Serialize>(one: T, other: T) -> bool {
        are_alike(
            &crate::audit::serialized::tree_of(&one).unwrap(),
            &crate::audit::serialized::tree_of(&other).unwrap(),
        )
    }

    #[test]
    fn rounding_is_noise_and_a_cent_is_not() {
        assert!(alike(0.1 + 0.2 + 0.3, 0.3 + 0.2 + 0.1) && alike(0.1 + 0.2 - 0.3, 0.0));
        assert!(alike(16_777_216_f32, 16_777_218_f32));
        assert!(!alike(1_000_000_000.00, 1_000_000_000.01) && !alike(1_000.00_f32, 1_000.01_f32));
        assert!(!alike(1.0, f64::INFINITY) && !alike(1.0, f64::NAN) && !alike(u64::MAX, u64::MAX - 1));
    }

    #[test]
    fn the_order_of_joined_items_is_noise_and_their_content_is_not() {
        assert!(alike("a=1, b=2", "b=2, a=1") && alike("a\nb", "b\na"));
        assert!(alike(r#"{"a":1,"b":2}"#, r#"{"b":2,"a":1}"#));
        assert!(!alike("a=1,b=2", "a=2,b=1") && !alike("2026-01-02", "2026-02-01") && !alike("12", "21"));
        assert!(!alike("Ada", "Ada ") && !alike("Ada", "(Ada)"));
    }

    #[test]
    fn times_and_orders_are_recognised() {
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap();
        for time in [now.as_secs().to_string(), now.as_millis().to_string(), "\"at 09:30:00\"".to_owned()] {
            assert_eq!(looks_like(&time, &time), Some("a time"));
        }
        assert_eq!([looks_like("\"ab\"", "\"ba\""), looks_like("12", "21")], [Some("another order"), None]);
    }
}
