//! Strings with braces that are templates, or that are meant as text.

#![allow(clippy::literal_string_with_formatting_args, reason = "the braces are intended")]

use hydracache::{Tag, cached, invalidates};

const WITH_BRACES: &str = "shop:{shop}";

fn fill_in(template: &str, shop: u8) -> String {
    template.replace("{shop}", &shop.to_string())
}

#[cached(key = ("shop:{shop}", 1), tags = |value| ["shop:{shop}", "value:{value}", "all"])]
fn templates(shop: u8) -> u8 {
    shop
}

#[cached(tags = |value| vec![format!("shop:{shop}"), std::format!("value:{value}")])]
fn formatted(shop: u8) -> u8 {
    shop
}

#[cached(tags = [
    Tag::from("{users}:all"),
    Tag::from("{{shop}}"),
    Tag::from(r#"{"shop": 1}"#),
    WITH_BRACES,
    "shop:{shop}".replace("{shop}", &shop.to_string()),
    fill_in("shop:{shop}", shop),
])]
fn intended_braces(shop: u8) -> u8 {
    shop
}

macro_rules! with_tag {
    ($tag:expr) => {
        #[cached(tags = [$tag])]
        fn from_a_macro(shop: u8) -> u8 {
            shop
        }
    };
}
with_tag!("shop:{shop}");

#[invalidates(tags = ["shop:{shop}", format!("value:{shop}")])]
fn write(shop: u8) -> u8 {
    shop
}

#[test]
fn runs() {
    crate::isolated(|| {
        assert_eq!([templates(7), formatted(7), intended_braces(7), from_a_macro(7), write(7)], [7; 5]);
        let left = [templates::peek(7), formatted::peek(7), intended_braces::peek(7), from_a_macro::peek(7)];
        assert_eq!(left, [None; 4]);
    });
}
