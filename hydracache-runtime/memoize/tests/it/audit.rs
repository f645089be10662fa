//! What the audit finds, and what it accepts.

#![cfg(debug_assertions)]

use std::collections::HashMap;
use std::fmt::{self, Debug};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex};

use hydracache_memoize::__memoize::{on_audit_failure, with_audit};
use hydracache_memoize::memoize;

use crate::panic_message;

/// Whether the audit fails a function that returns first one value and then the other.
macro_rules! differs {
    ($ty:ty, $first:expr, $second:expr) => {{
        #[memoize(skip(value))]
        fn impure(value: $ty) -> $ty {
            value
        }
        let _ = impure($first);
        catch_unwind(AssertUnwindSafe(|| with_audit(true, || impure($second)))).is_err()
    }};
}

#[derive(Clone, PartialEq)]
struct OnlyEq(f64);

#[derive(Clone)]
struct Opaque;

/// All values are equal, as the decimals 1.0 and 1.00 are.
#[derive(Clone, Eq)]
struct Decimal(&'static str);

impl PartialEq for Decimal {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Debug for Decimal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.0)
    }
}

#[test]
fn real_differences_are_found() {
    assert!(differs!(u64, u64::MAX, u64::MAX - 1));
    assert!(differs!(f64, 0.0, -0.0));
    assert!(differs!((u8, u8), (1, 2), (2, 1)));
    assert!(differs!(&'static str, "\"[a, b]", "\"[b, a]"));
    assert!(differs!(Decimal, Decimal("1.0"), Decimal("1.00")));
    assert!(differs!(OnlyEq, OnlyEq(1.0), OnlyEq(f64::NAN)));
    assert!(differs!(Result<u8, Opaque>, Ok(1), Ok(2)));
    assert!(differs!(Result<Opaque, Opaque>, Ok(Opaque), Err(Opaque)));
}

#[test]
fn harmless_differences_are_accepted() {
    let squares = || (0..50).map(|n| (n, n * n)).collect();
    assert!(!differs!(HashMap<u32, u32>, squares(), squares()));
    assert!(!differs!(Vec<char>, vec!['(', ','], vec![',', '(']));
    assert!(!differs!(f64, 0.1 + 0.2, 0.3));
    assert!(!differs!(f64, f64::NAN, f64::NAN));
    assert!(!differs!(OnlyEq, OnlyEq(f64::NAN), OnlyEq(f64::NAN)));
    assert!(!differs!(Arc<Mutex<u8>>, Arc::new(1.into()), Arc::new(2.into())));
    assert!(!differs!(Opaque, Opaque, Opaque));
}

#[test]
fn the_message_shows_the_function_and_the_place_of_the_difference() {
    static RECORDED: Mutex<Vec<String>> = Mutex::new(Vec::new());
    #[memoize(skip(footer))]
    fn page(footer: &str) -> String {
        "é".repeat(5_000) + footer
    }
    on_audit_failure(|message| RECORDED.lock().unwrap().push(message.to_owned()));
    page("old");
    let message = panic_message(|| with_audit(true, || page("new")));
    assert!(message.contains("ran `it::audit::page` again, and got …é"), "{message}");
    assert!(message.contains("new\" instead of") && message.contains("old\"."), "{message}");
    assert!(RECORDED.lock().unwrap().contains(&message));
}

#[test]
fn a_function_or_a_test_can_opt_out() {
    #[memoize(skip(now), audit = false)]
    fn exempt(now: u8) -> u8 {
        now
    }
    #[memoize(skip(now))]
    fn audited(now: u8) -> u8 {
        now
    }
    with_audit(true, || {
        assert_eq!([exempt(1), exempt(2)], [1, 1]);
        assert_eq!(with_audit(false, || [audited(1), audited(2)]), [1, 1]);
        assert!(panic_message(|| audited(2)).contains("got 2 instead of 1"));
    });
}

#[test]
fn an_audited_hit_returns_the_stored_value() {
    #[memoize(single_flight = true)]
    fn shared() -> Arc<u8> {
        Arc::new(1)
    }
    assert!(with_audit(true, || Arc::ptr_eq(&shared(), &shared())));
    assert_eq!((shared::stats().loads, shared::stats().hits), (1, 1));
}
