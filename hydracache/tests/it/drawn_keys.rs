//! No two calls that differ in an input which is not skipped share an entry, whatever attribute compiles.
//! `accepted_keys.rs` of the macros draws the functions.

#![allow(unused, clippy::all, clippy::pedantic, reason = "the functions are drawn at random")]

use hydracache::__private::inventory;
use hydracache::{KeySegment, cached_impl};

use crate::support::isolated_sync;

#[derive(KeySegment)]
struct Row {
    id: u32,
}

mod id {
    pub(super) const LAST: u32 = 7;
}

fn step(value: u32) -> fn(u32) -> u32 {
    if value == 1 { |_| 1 } else { |_| 11 }
}

/// All combinations of two values, which `format!` cannot tell apart without a separator.
fn inputs() -> impl Iterator<Item = [u32; 5]> {
    (0..32).map(|bits| [0, 1, 2, 3, 4].map(|at| if bits >> at & 1 == 0 { 1 } else { 11 }))
}

macro_rules! case {
    ($name:ident |$a:ident, $b:ident, $c:ident, $d:ident| $passed:tt $($block:tt)*) => {
        case!(@ $name [$a, $b, $c, $d] $passed $($block)*);
    };
    (@ $name:ident [$($input:ident),*] ($($passed:expr),*) $($block:tt)*) => {
        mod $name {
            use super::*;

            struct Repo {
                id: u32,
            }

            $($block)*

            inventory::submit!(Case(stringify!($name), |[id, $($input),*]| {
                [Repo { id }.cached($($passed),*), Repo { id }.plain($($passed),*)]
            }));
        }
    };
}

/// A name, and the results with and without the attribute.
struct Case(&'static str, fn([u32; 5]) -> [Vec<u32>; 2]);

inventory::collect!(Case);

include!("../../../hydracache-macros/src/golden/accepted_keys.txt");

#[test]
fn each_call_gets_the_result_of_its_own_inputs() {
    assert!(inventory::iter::<Case>.into_iter().count() > 50);
    isolated_sync(|| {
        for Case(name, call) in inventory::iter::<Case> {
            for input in inputs() {
                let [cached, plain] = call(input);
                assert_eq!(cached, plain, "{name} with {input:?}");
            }
        }
    });
}
