//! Mistakes in attributes that compile. Exactly the functions with `wrong` in their names are reported.
//!
//! Only the runtime of the process lists such problems, so this is a program of its own.

#![allow(clippy::unwrap_used, reason = "a test may unwrap")]
#![allow(dead_code, reason = "the report needs no call")]
#![allow(clippy::literal_string_with_formatting_args, reason = "that is the mistake")]

use std::cell::Cell;
use std::iter::once;

use futures_util::FutureExt as _;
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

struct SecretString(&'static str);

struct SecretKey;

struct SecretsManagerClient;

#[cached(key = "{user}")]
fn wrong_login(user: &str, password: &SecretString) -> bool {
    password.0 == user
}

#[cached(key = (user, password.0.len()))]
fn with_a_digest(user: &str, password: &SecretString) -> bool {
    password.0 == user
}

#[cached(key = "{id}", skip(token))]
fn with_a_skipped_secret(id: u8, token: &SecretString) -> usize {
    usize::from(id) + token.0.len()
}

#[cached(key = "{id}")]
fn with_secrets_of_the_server(id: u8, key: &SecretKey, secrets: &SecretsManagerClient) -> u8 {
    let _ = (key, secrets);
    id
}

#[derive(Debug, Clone, Copy, Default, PartialEq)]
struct Note {
    id: u8,
    revision: u8,
}

thread_local! {
    static TABLE: Cell<Note> = Cell::default();
}

#[cached]
fn note(id: u8) -> Note {
    TABLE.get()
}

fn update(row: &mut Note) {
    row.revision += 1;
    TABLE.set(*row);
}

#[cache_put(note(row.id) = row)]
fn wrong_save(row: &mut Note) {
    update(row);
}

#[cache_put(note(row.id) = Note { id: 0, ..row })]
fn wrong_mut_value(mut row: Note) {
    update(&mut row);
}

#[cache_put(note(row.id) = row)]
fn wrong_rebound(row: Note) {
    let mut row = row;
    update(&mut row);
}

impl Note {
    #[cache_put(note(self.id) = self)]
    #[invalidates(tags = ["all"])]
    fn wrong_receiver(&mut self) {
        update(self);
    }
}

#[async_trait::async_trait]
trait Save {
    async fn wrong_of_trait(&mut self);
}

#[async_trait::async_trait]
impl Save for Note {
    #[cache_put(note(self.id) = self)]
    async fn wrong_of_trait(&mut self) {
        update(self);
    }
}

#[cache_put(of_a_source() = "order shipped".to_owned())]
fn with_its_name_in_a_string(order: &mut Note) {
    update(order);
}

#[cache_put(note(row.id))]
fn save_and_return(row: &mut Note) -> Note {
    update(row);
    *row
}

#[cache_put(note(row.id) = Note { revision: row.revision, ..*row })]
fn save_on(revision: &mut u8, row: &Note) {
    *revision += 1;
    TABLE.set(*row);
}

#[test]
fn a_value_that_the_body_may_change_is_not_stored() {
    let saves: [fn(Note); 5] = [
        |mut row| wrong_save(&mut row),
        wrong_mut_value,
        wrong_rebound,
        |mut row| row.wrong_receiver(),
        |mut row| row.wrong_of_trait().now_or_never().unwrap(),
    ];
    Runtime::isolated().sync_scope(|| {
        for (at, save) in saves.into_iter().enumerate() {
            save(note(0));
            assert_eq!(note::peek(0), None, "save {at}");
        }
        assert_eq!(note(0).revision, 5);

        save_and_return(&mut note(0));
        assert_eq!(note::peek(0), Some(TABLE.get()));
        save_on(&mut 0, &Note::default());
        assert_eq!(note::peek(0), Some(Note::default()));
    });
}

#[test]
fn a_value_is_not_stored_under_an_id_that_the_body_replaces() {
    #[cache_put(note(row.id))]
    fn insert(row: &mut Note) -> Note {
        row.id = 7;
        *row
    }
    Runtime::isolated().sync_scope(|| {
        insert(&mut Note::default());
        assert_eq!(note::peek(0), None);
    });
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
        ("wrong_login", "leaves out `password`"),
        ("wrong_save", "may change `row`"),
        ("wrong_mut_value", "may change `row`"),
        ("wrong_rebound", "may change `row`"),
        ("wrong_receiver", "may change `self`"),
        ("wrong_of_trait", "may change `self`"),
    ];
    for (function, cause) in expected {
        let is_it = |problem: &String| [function, cause, file!()].iter().all(|part| problem.contains(part));
        assert!(problems.iter().any(is_it), "{function}: {problems:#?}");
    }
    assert_eq!(problems.len(), expected.len(), "{problems:#?}");
}
