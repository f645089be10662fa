//! A read that hashes its token for the key.

use hydracache::cached;

use super::sqlx::{query, query_as};

const SCHEMA: &str = "create table logins (token text primary key, member integer)";

#[cached(key = digest(token))]
fn login(token: &str) -> Result<(String, i64), ()> {
    query_as("select token, member from logins where token = ?").bind(token).fetch_one()
}

#[cached]
fn logins_of(member: i64) -> Result<Vec<(String, i64)>, ()> {
    query_as("select token, member from logins where member = ?").bind(member).fetch_all()
}

fn log_out(token: &str) {
    query("delete from logins where token = ?").bind(token).execute();
}

/// Stands for SHA-256.
fn digest(token: &str) -> usize {
    token.len()
}
