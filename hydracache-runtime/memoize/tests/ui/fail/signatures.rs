use hydracache_memoize::memoize;

struct Token<'a>(&'a str);

#[memoize]
async fn asynchronous() {}

#[memoize]
const fn constant() {}

#[memoize]
fn mutable(_seen: &mut Vec<u8>) {}

#[memoize]
fn mutable_inside(_seen: Option<&mut u8>) {}

#[memoize]
fn borrowed_result(text: &str) -> &str { text }

#[memoize]
fn borrowed_ok(text: &str) -> Result<Vec<Token<'_>>, ()> { Ok(vec![Token(text)]) }

#[memoize]
fn opaque_result(n: u8) -> impl Iterator<Item = u8> { 0..n }

#[memoize]
fn borrowing_argument(_token: &Token<'_>) {}

#[memoize]
struct NotAFunction;

#[memoize(key = x + y)]
fn pattern_in_key((x, y): (u8, u8)) -> u8 { x + y }

fn main() {}
