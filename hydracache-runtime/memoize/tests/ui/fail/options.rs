use hydracache_memoize::memoize;

#[memoize(max_capcity = 5)]
fn misspelled(_id: u8) {}

#[memoize(100)]
fn without_a_name(_id: u8) {}

#[memoize(max_capacity = 1, max_capacity = 2)]
fn twice(_id: u8) {}

#[memoize(max_capacity = "100")]
fn capacity_as_text(_id: u8) {}

#[memoize(max_capacity = 1 audit = false)]
fn missing_comma(_id: u8) {}

#[memoize(skip("_id", other))]
fn skip_with_text(_id: u8) {}

#[memoize(skip(log))]
fn skip_of_no_argument(_id: u8) {}

#[memoize(key = "user:{_id}")]
fn template(_id: u8) {}

#[memoize(key = ())]
fn incomplete_key(_id: u8) {}

#[memoize(receiver = skip)]
fn receiver_without_self(_id: u8) {}

#[memoize(single_flight, audit = "no", handle = "none", crate = "memo", receiver)]
fn wrong_values(_id: u8) {}

fn main() {}
