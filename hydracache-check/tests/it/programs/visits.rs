//! Reads whose keys have a token, each in another way. A test gives one of them its query.

#![allow(unused_variables, reason = "only the keys use the arguments")]

use std::cell::Cell;

use hydracache::cached;

use super::sqlx::{query, query_as};

const SCHEMA: &str = "create table guests (id text primary key, name text);
    create table visits (token text primary key, guest text references guests)";

const PEPPER: &str = "pepper";

thread_local! {
    static TOKEN: Cell<&'static str> = const { Cell::new("") };
}

struct Call {
    token: String,
    guest: String,
}

impl Call {
    fn current() -> Self {
        Self { token: TOKEN.get().to_owned(), guest: String::new() }
    }
}

#[cached(key = std::convert::identity(super::visits::hmac("", token)))]
fn by_path(token: &str) -> Result<(), ()> {
    body("by_path")
}

#[cached(key = hmac(PEPPER, token))]
fn with_constant(token: &str) -> Result<(), ()> {
    body("with_constant")
}

#[cached(key = token.len())]
fn by_method(token: &str) -> Result<(), ()> {
    body("by_method")
}

#[cached(key = (hmac("", token), "v2"))]
fn with_text(token: &str) -> Result<(), ()> {
    body("with_text")
}

#[cached(key = (site, hmac(site, token)))]
fn with_shown_argument(site: &str, token: &str) -> Result<(), ()> {
    body("with_shown_argument")
}

#[cached(key = hmac("", &call.token))]
fn by_field(call: &Call) -> Result<(), ()> {
    body("by_field")
}

#[cached(key = (guest.len(), hmac("", token)))]
fn by_two_arguments(guest: &str, token: &str) -> Result<(), ()> {
    body("by_two_arguments")
}

#[cached(key = hmac(&call.guest, &call.token))]
fn by_two_fields(call: &Call) -> Result<(), ()> {
    body("by_two_fields")
}

#[cached(key = hmac("", &format!("pepper:{token}")))]
fn by_capture(token: &str) -> Result<(), ()> {
    body("by_capture")
}

#[cached(key = (site, format!("token:{token}")))]
fn readable(site: u8, token: &str) -> Result<(), ()> {
    body("readable")
}

#[cached(key = hmac("", TOKEN.get()))]
fn by_context() -> Result<(), ()> {
    body("by_context")
}

#[cached(key = hmac("", super::visits::TOKEN.get()))]
fn by_context_with_path() -> Result<(), ()> {
    body("by_context_with_path")
}

#[cached(key = hmac("", &Call::current().token))]
fn by_current_call() -> Result<(), ()> {
    body("by_current_call")
}

/// The compiler prints such a block on several lines.
#[cached(key = {
    let token_with_salt_and_pepper = PEPPER.to_owned() + &format!(":{token}");
    hmac("a constant that makes the block long", &token_with_salt_and_pepper)
})]
fn by_long_block(token: &str) -> Result<(), ()> {
    body("by_long_block")
}

#[cached(key = if is_exact { std::format!("is:{token}") } else { std::format!("like:{token}") })]
fn by_branch(is_exact: bool, token: &str) -> Result<(), ()> {
    body("by_branch")
}

#[cached(key = "{{{token}:a}}")]
fn in_braces(token: &str) -> Result<(), ()> {
    body("in_braces")
}

#[cached]
fn like_a_keyword(r#type: &str) -> Result<(), ()> {
    body("like_a_keyword")
}

#[cached(key = (tenant(), token))]
fn of_tenant(token: &str) -> Result<(), ()> {
    body("of_tenant")
}

#[cached(key = hmac("", token))]
fn over_cached(token: &str) -> Result<(), ()> {
    body("over_cached")
}

struct Gate {
    pepper: String,
    port: u16,
}

#[hydracache::cached_impl]
impl Gate {
    #[cached(receiver = (&self.pepper, self.port))]
    fn of_gate(&self, token: &str) -> Result<(), ()> {
        body("of_gate")
    }

    #[cached(key = hmac(&self.pepper, token))]
    fn with_setting(&self, token: &str) -> Result<(), ()> {
        body("with_setting")
    }
}

#[cached]
fn guest(id: &str) -> Result<(String,), ()> {
    name_of(id)
}

fn leave(token: &str) {
    query("delete from visits where token = ?").bind(token).execute();
}

fn name_of(id: &str) -> Result<(String,), ()> {
    query_as("select name from guests where id = ?").bind(id).fetch_one()
}

fn rename(id: &str) {
    query("update guests set name = 'a' where id = ?").bind(id).execute();
}

fn tenant() -> u8 {
    1
}

fn body(read: &str) -> Result<(), ()> {
    if read.is_empty() { Err(()) } else { Ok(()) }
}

/// Stands for HMAC-SHA-256.
fn hmac(pepper: &str, token: &str) -> usize {
    pepper.len() + token.len()
}
