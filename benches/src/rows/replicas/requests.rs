//! The traffic of the blog. Each process computes the same requests.

use super::blog::{BLOGGERS, PAGES, POSTS};
use crate::zipf;

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Read {
    Blogger(u64),
    Post(u64),
    /// Those of a post.
    Remarks(u64),
    Page(u64),
}

#[derive(Clone, Copy)]
pub(super) enum Write {
    RenameBlogger(u64),
    EditPost(u64),
    /// To a post.
    AddRemark(u64),
}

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
        requests.push(Request { replica: random.usize(..2), call });
    }
    requests
}
