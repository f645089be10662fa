//! Mistakes in `key` and `tags` that compile. Exactly the functions with `wrong` in their names are reported.
//!
//! Only the runtime of the process lists such problems, so this is a program of its own.

#![allow(dead_code, reason = "the report needs no call")]
#![allow(clippy::literal_string_with_formatting_args, reason = "that is the mistake")]

use std::iter::once;

use hydracache::prelude::*;
use hydracache::{Tag, cached_impl};

#[derive(Clone)]
struct Request {
    path: String,
}

fn render(request: &Request) -> String {
    request.path.clone()
}

struct Prices;

impl Prices {
    fn read(&self) -> String {
        format!("{self:p}")
    }
}

#[derive(Clone)]
struct PgPool {
    size: u8,
}

#[cached(key = "String")]
fn wrong_type(request: &Request) -> String {
    render(request)
}

#[cached(key = "(u32, u32)", handle = none)]
fn wrong_tuple(request: &Request) -> String {
    render(request)
}

#[cached(key = "page", skip(prices))]
fn wrong_word(prices: &Prices, request: &Request) -> String {
    format!("{} {}", request.path, prices.read())
}

#[cached(key = "page")]
fn wrong_owned(request: Request) -> String {
    request.path
}

#[cached(key = "String")]
fn wrong_generic<T: ToString>(request: &T) -> String {
    request.to_string()
}

#[cached(key = "All", skip(request))]
fn skipped(request: &Request, _unused: &Request) -> String {
    render(request)
}

#[cached(key = "home")]
fn of_a_source(prices: &Prices) -> String {
    prices.read()
}

#[cached(key = "Countries")]
fn of_a_pool(pool: &PgPool) -> u8 {
    pool.size
}

#[cached(key = "page:{request.path}")]
fn with_placeholder(prices: &Prices, request: &Request) -> String {
    render(request) + &prices.read()
}

struct Shop {
    id: u8,
}

#[cached_impl(receiver = self.id)]
impl Shop {
    #[cached(key = "String")]
    fn wrong_method(&self, request: &Request) -> String {
        format!("{} {}", self.id, render(request))
    }

    #[cached(key = "Name", tags = ["shop:{self.id}"])]
    fn name(&self) -> u8 {
        self.id
    }
}

#[cached(tags = |_| once(Tag::from("all")).chain(["shop:{shop}".into()]))]
fn wrong_chain(shop: u8) -> u8 {
    shop
}

#[cached(tags = |request| vec!["path:{request.path}".to_owned(), request.path.clone()])]
fn wrong_vec(path: String) -> Request {
    Request { path }
}

#[cached(tags = |rows| rows.iter().map(|_row| "row:{_row}").collect::<Vec<_>>())]
fn wrong_closure(row: u8) -> Vec<u8> {
    vec![row]
}

#[cached(tags = [if shop > 0 { "shop:{shop}" } else { "all" }])]
fn wrong_branch(shop: u8) -> u8 {
    shop
}

#[cached(key = "page:{request.path}".to_owned())]
fn wrong_key(request: &Request) -> String {
    render(request)
}

#[invalidates(tags = [Tag::from("shop:{shop}")])]
fn wrong_write(shop: u8) -> u8 {
    shop
}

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
fn each_mistake_is_reported_and_nothing_else() {
    let problems = Runtime::builder().install().unwrap().problems();
    let expected = [
        ("wrong_type", "`String`, which leaves out `request`"),
        ("wrong_tuple", "`(u32, u32)`"),
        ("wrong_word", "leaves out `request`"),
        ("wrong_owned", "leaves out `request`"),
        ("wrong_generic", "leaves out `request`"),
        ("wrong_method", "leaves out `request`"),
        ("wrong_chain", "`shop:{shop}`"),
        ("wrong_vec", "`path:{request.path}`"),
        ("wrong_closure", "`row:{_row}`"),
        ("wrong_branch", "`shop:{shop}`"),
        ("wrong_key", "`page:{request.path}`"),
        ("wrong_write", "`shop:{shop}`"),
    ];
    for (function, cause) in expected {
        let is_it = |problem: &String| [function, cause, file!()].iter().all(|part| problem.contains(part));
        assert!(problems.iter().any(is_it), "{function}: {problems:#?}");
    }
    assert_eq!(problems.len(), expected.len(), "{problems:#?}");
}
