//! A lint that a function allows or expects is quiet in its handle too. Clippy checks most of this file.

#![deny(nonstandard_style, unfulfilled_lint_expectations, clippy::all, clippy::pedantic)]

use hydracache::prelude::*;

#[allow(non_snake_case)]
#[cached]
fn level(userId: u8) -> u8 {
    userId
}

#[cache_put(level(id) = new)]
fn set_level(id: u8, new: u8) {
    assert_ne!(id, new);
}

#[cached]
#[expect(clippy::result_large_err)]
fn previous(id: u8) -> Result<u8, [u8; 200]> {
    id.checked_sub(1).ok_or([0; 200])
}

#[allow(clippy::too_many_arguments, clippy::ref_option_ref)]
#[cached]
fn search(text: Option<&str>, year: u8, month: u8, day: u8, shop: u8, size: u8, page: u8) -> bool {
    text.is_some() && [year, month, day, shop, size, page].contains(&0)
}

struct Shop(u8);

#[cached_impl(receiver = self.0)]
impl Shop {
    #[expect(non_snake_case)]
    #[cached]
    fn stock(&self, itemId: u8) -> u8 {
        self.0 + itemId
    }
}

/// Generated code must not allow such lints by itself, because that is an error under `forbid`.
#[forbid(clippy::too_many_arguments, clippy::ref_option_ref)]
impl Shop {
    #[allow(clippy::unused_self)]
    #[cached(receiver = skip, name = "allowed_lints.is_open")]
    fn is_open(&self, day: u8) -> bool {
        day < 6
    }
}

#[test]
fn runs() {
    crate::isolated(|| {
        level(1);
        set_level(1, 2);
        assert_eq!((level(1), previous(1), Shop(1).stock(2)), (2, Ok(0), 3));
        assert!(Shop(1).is_open(0) && !search(None, 0, 0, 0, 0, 0, 0));
    });
}
