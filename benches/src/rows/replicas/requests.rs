//! The traffic of the blog. Each process computes the same requests.

use super::blog::{BLOGGERS, PAGES, POSTS, Read, Write};
use crate::zipf;

/// Every tenth request is from a client that has just written.
const COOKIE_EVERY: usize = 10;

#[derive(Clone, Copy)]
pub(super) enum Call {
    Read(Read),
    Write(Write),
}

#[derive(Clone, Copy)]
pub(super) struct Request {
    /// Which of the two gets it.
    pub(super) replica: usize,
    pub(super) call: Call,
    pub(super) has_cookie: bool,
}

pub(super) fn first(count: usize) -> Vec<Request> {
    let mut random = fastrand::Rng::with_seed(0);
    let ids = zipf::ranks(BLOGGERS, 1).zip(zipf::ranks(POSTS, 2)).zip(zipf::ranks(PAGES, 3));
    let mut requests = Vec::new();
    for ((blogger, post), page) in ids.take(count) {
        let call = match random.u32(..1_000) {
            ..420 => Call::Read(Read::Post(post)),
            420..640 => Call::Read(Read::Remarks(post)),
            640..850 => Call::Read(Read::Page(page)),
            850..970 => Call::Read(Read::Blogger(blogger)),
            970..984 => Call::Write(Write::AddRemark(post)),
            984..994 => Call::Write(Write::EditPost(post)),
            _ => Call::Write(Write::RenameBlogger(blogger)),
        };
        let has_cookie = requests.len().is_multiple_of(COOKIE_EVERY);
        requests.push(Request { replica: random.usize(..2), call, has_cookie });
    }
    requests
}
