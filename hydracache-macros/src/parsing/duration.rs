//! Durations as strings: `"5m"`, `"1h 30m"`, `"250ms"`.

use std::time::Duration;

use proc_macro2::{Span, TokenStream};
use quote::quote;
use syn::spanned::Spanned as _;
use syn::{Expr, Lit, LitInt, LitStr};

use super::options::OptionName;

/// A duration, and where it is written.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SpannedDuration {
    pub(crate) span: Span,
    pub(crate) value: Duration,
}

impl SpannedDuration {
    pub(crate) fn read(text: &LitStr) -> syn::Result<Self> {
        let value = parse(&text.value()).map_err(|message| syn::Error::new(text.span(), message))?;
        Ok(Self { span: text.span(), value })
    }

    /// Reads a whole number of seconds.
    pub(crate) fn of_seconds(number: &LitInt) -> syn::Result<Self> {
        let error = |message: String| Err(syn::Error::new(number.span(), message));
        match number.base10_parse().map(Duration::from_secs) {
            Ok(Duration::ZERO) => {
                error("0 seconds is not allowed: write at least 1, or remove this".to_owned())
            }
            Ok(value) if value <= LONGEST => Ok(Self { span: number.span(), value }),
            _ => error(format!("`{number}` seconds is too long: the maximum is 292 years")),
        }
    }
}

/// The value of an option that takes a duration.
#[derive(Debug)]
pub(crate) enum Time {
    Literal(SpannedDuration),
    /// An expression of the arguments, which each load evaluates.
    Expr(Box<Expr>),
}

impl Time {
    pub(crate) fn is_computed(&self) -> bool {
        matches!(self, Self::Expr(_))
    }

    pub(crate) fn span(&self) -> Span {
        match self {
            Self::Literal(literal) => literal.span,
            Self::Expr(expr) => expr.span(),
        }
    }
}

/// The error for a `lag` that is not a string.
pub(crate) fn takes_lag(option: &OptionName) -> String {
    let takes = option.takes_literal_duration("processes compare it before they share a value");
    format!("{takes}. To change it without a rebuild, set `HYDRACACHE_FUNCTIONS__<NAME>__LAG`")
}

/// Reads the value of `lag`.
pub(crate) fn read_lag(text: &LitStr) -> syn::Result<Duration> {
    let lag = SpannedDuration::read(text)?.value;
    let message =
        "this `lag` is longer than the maximum of 24 hours: use a `ttl` for a source that is so far behind";
    if lag <= Duration::from_hours(24) { Ok(lag) } else { Err(syn::Error::new(text.span(), message)) }
}

/// Reads a literal that must be a duration.
pub(crate) fn read(literal: &Lit) -> syn::Result<Duration> {
    let message = match literal {
        Lit::Str(text) => return SpannedDuration::read(text).map(|duration| duration.value),
        Lit::Int(number) => without_unit(number.base10_digits()),
        _ => format!(
            "this is not a duration: write one such as {EXAMPLES}, or an expression of type `Duration`"
        ),
    };
    Err(syn::Error::new(literal.span(), message))
}

/// As [`read`], for an option to which zero means something.
pub(crate) fn read_or_zero(literal: &Lit) -> syn::Result<Duration> {
    match literal {
        Lit::Str(text) if parse_or_zero(&text.value()) == Ok(Duration::ZERO) => Ok(Duration::ZERO),
        _ => read(literal),
    }
}

const EXAMPLES: &str = "`\"30s\"`, `\"5m\"`, `\"1h 30m\"` or `\"250ms\"`";

/// The longest time that the clock of a cache can add to the present.
const LONGEST: Duration = Duration::from_nanos(u64::MAX / 2);

/// Returns the duration, or an error message.
fn parse(text: &str) -> Result<Duration, String> {
    match parse_or_zero(text)? {
        Duration::ZERO => {
            Err(format!("a duration of zero is not allowed: write one such as {EXAMPLES}, or remove this"))
        }
        duration => Ok(duration),
    }
}

fn parse_or_zero(text: &str) -> Result<Duration, String> {
    let invalid = || format!("`{text}` is not a duration: write one such as {EXAMPLES}");
    let mut total = Duration::ZERO;
    let mut rest = text.trim();
    if rest.is_empty() {
        return Err(format!("this duration is empty: write one such as {EXAMPLES}"));
    }
    while !rest.is_empty() {
        let (number, after) = split_at_end(rest, |c| c.is_ascii_digit());
        let (unit, after) = split_at_end(after, |c| c.is_ascii_alphabetic());
        if number.is_empty() || (unit.is_empty() && !after.trim().is_empty()) {
            return Err(invalid());
        }
        let part = part(number, unit)?;
        total = part.and_then(|part| total.checked_add(part)).ok_or_else(|| too_long(text))?;
        rest = after.trim_start();
    }
    if total > LONGEST {
        return Err(too_long(text));
    }
    Ok(total)
}

/// Splits a string after its leading characters.
fn split_at_end(text: &str, belongs: fn(&char) -> bool) -> (&str, &str) {
    text.split_at(text.find(|c: char| !belongs(&c)).unwrap_or(text.len()))
}

/// A number with its unit; `None` if that is too long.
fn part(number: &str, unit: &str) -> Result<Option<Duration>, String> {
    let nanoseconds: u64 = match unit {
        "ns" => 1,
        "us" => 1_000,
        "ms" => 1_000_000,
        "s" => 1_000_000_000,
        "m" => 60 * 1_000_000_000,
        "h" => 3_600 * 1_000_000_000,
        "d" => 86_400 * 1_000_000_000,
        "" => return Err(without_unit(number)),
        _ => {
            return Err(format!(
                "`{unit}` is not a unit of time: use `ns`, `us`, `ms`, `s`, `m`, `h` or `d`"
            ));
        }
    };
    let number = number.parse().ok();
    Ok(number.and_then(|number| nanoseconds.checked_mul(number)).map(Duration::from_nanos))
}

fn without_unit(number: &str) -> String {
    format!("`{number}` has no unit: write `\"{number}s\"` for seconds or `\"{number}ms\"` for milliseconds")
}

fn too_long(text: &str) -> String {
    format!("`{text}` is too long: the maximum is 292 years")
}

/// The duration as an expression.
pub(crate) fn tokens(duration: Duration) -> TokenStream {
    let (secs, nanos) = (duration.as_secs(), duration.subsec_nanos());
    quote!(::core::time::Duration::new(#secs, #nanos))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_units_are_read() {
        assert_eq!(parse("5m"), Ok(Duration::from_mins(5)));
        assert_eq!(parse("1h 30m"), Ok(Duration::from_mins(90)));
        assert_eq!(parse("1d2h"), Ok(Duration::from_hours(26)));
        assert_eq!(parse(" 250ms "), Ok(Duration::from_millis(250)));
        assert_eq!(parse("7us"), Ok(Duration::from_micros(7)));
        assert_eq!(parse("9ns"), Ok(Duration::from_nanos(9)));
    }

    #[test]
    fn seconds_must_be_in_range() {
        let read = |number: &str| SpannedDuration::of_seconds(&LitInt::new(number, Span::call_site()));
        assert_eq!(read("60").unwrap().value, Duration::from_mins(1));
        assert_eq!(read("1_000u64").unwrap().value, Duration::from_secs(1_000));
        for wrong in ["0", "9223372037", "99999999999999999999"] {
            assert!(read(wrong).is_err(), "`{wrong}` was accepted");
        }
    }

    #[test]
    fn invalid_durations_are_refused() {
        for wrong in
            ["", "soon", "5", "5 m", "m5", "5x", "-5s", "1.5s", "0s", "300000d", "99999999999999999999s"]
        {
            assert!(parse(wrong).is_err(), "`{wrong}` was accepted");
        }
    }

    #[test]
    fn a_number_without_a_unit_is_shown_with_one() {
        assert!(parse("60").unwrap_err().contains("\"60s\""));
    }
}
