//! Reads whose bodies are in a `store` crate, which each test supplies. Only the check sees those calls.

use std::time::Duration;

use hydracache::{cached, invalidates};

const SCHEMA: &str = "
    create table offers (id integer primary key, title text, ends_at integer, hidden integer);
    create table clicks (offer_id integer references offers, count integer);
    create table old_offers (id integer primary key, title text);";

#[cached(ttl = "5m", inherit_ttl = false)]
fn offer(id: i64) -> Result<i64, ()> {
    #[cfg(not(test))]
    return store::load();
    id.checked_abs().ok_or(())
}

#[cached(none = "skip")]
fn if_present(id: i64) -> Option<i64> {
    #[cfg(not(test))]
    return store::load_optional();
    id.checked_abs()
}

#[cached(ttl = |seconds| Duration::from_secs(*seconds))]
fn until_its_end(id: u64) -> u64 {
    #[cfg(not(test))]
    store::load_with_end();
    id
}

#[cached]
pub(crate) fn part(id: i64) -> i64 {
    #[cfg(not(test))]
    store::load_part();
    id
}

#[cached]
fn whole(id: i64) -> i64 {
    #[cfg(not(test))]
    store::load_whole();
    id
}

#[cached(tags = ["offer_page:{slug}"])]
fn by_slug(slug: &str) -> Result<usize, ()> {
    #[cfg(not(test))]
    return store::load_by_slug(slug);
    slug.find('/').ok_or(())
}

#[invalidates(tags = ["offer_page:{slug}"])]
fn change_slug(slug: &str, new: &str) -> usize {
    #[cfg(not(test))]
    store::change_slug(slug, new);
    new.len()
}

#[cached]
fn position(title: &str) -> usize {
    #[cfg(not(test))]
    store::add_and_read();
    title.len()
}

#[cached]
fn verdict(id: i64) -> Result<(), ()> {
    #[cfg(not(test))]
    return store::load_verdict();
    id.checked_abs().map(drop).ok_or(())
}
