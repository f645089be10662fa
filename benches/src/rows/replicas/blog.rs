//! The database of the blog. Each replica has a copy, to which it applies the writes of both.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hydracache::HydraCacheEntity;
use serde::{Deserialize, Serialize};

use crate::zipf;

pub(super) const BLOGGERS: u64 = 300;
pub(super) const POSTS: u64 = 600;
pub(super) const PAGES: u64 = POSTS / POSTS_PER_PAGE;
const POSTS_PER_PAGE: u64 = 20;

const QUERY: Duration = Duration::from_millis(1);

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

#[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(crate = ::hydracache, entity = "blogger", collection = "bloggers")]
pub(super) struct Blogger {
    #[hydracache(id)]
    id: u64,
    revision: u64,
    name: String,
    biography: String,
    picture: String,
}

#[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(crate = ::hydracache, entity = "post", collection = "posts")]
pub(super) struct Post {
    #[hydracache(id)]
    id: u64,
    revision: u64,
    title: String,
    body: String,
    topics: Vec<String>,
    author: Blogger,
}

#[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(crate = ::hydracache, entity = "remark", collection = "remarks")]
pub(super) struct Remark {
    #[hydracache(id)]
    id: u64,
    body: String,
    author: Blogger,
}

pub(super) struct Blog {
    /// All texts are parts of this one.
    prose: String,
    /// How often each blogger and post was changed, and how many remarks were added to each post.
    writes: HashMap<Read, u64>,
    queries: AtomicU64,
}

impl Blog {
    pub(super) fn new() -> Self {
        Self { prose: prose(), writes: HashMap::new(), queries: AtomicU64::new(0) }
    }

    pub(super) fn queries(&self) -> u64 {
        self.queries.load(Ordering::Relaxed)
    }

    pub(super) fn apply(&mut self, write: Write) {
        let changed = match write {
            Write::RenameBlogger(id) => Read::Blogger(id),
            Write::EditPost(id) => Read::Post(id),
            Write::AddRemark(post) => Read::Remarks(post),
        };
        *self.writes.entry(changed).or_default() += 1;
    }

    /// The reads whose result a write can change.
    pub(super) fn changed_by(&self, write: Write) -> Vec<Read> {
        match write {
            Write::AddRemark(post) => vec![Read::Remarks(post)],
            // An edit can move a post to any page.
            Write::EditPost(id) => (0..PAGES).map(Read::Page).chain([Read::Post(id)]).collect(),
            Write::RenameBlogger(id) => {
                let mut reads = vec![Read::Blogger(id)];
                for post in 0..POSTS {
                    if author_of(post) == id {
                        reads.extend([Read::Post(post), Read::Page(post / POSTS_PER_PAGE)]);
                    }
                    if self.remark_ids(post).any(|remark| author_of(remark) == id) {
                        reads.push(Read::Remarks(post));
                    }
                }
                reads
            }
        }
    }

    /// 1 kB.
    pub(super) async fn blogger(&self, id: u64) -> Blogger {
        self.query().await;
        self.blogger_row(id, 950)
    }

    /// 2 to 8 kB.
    pub(super) async fn post(&self, id: u64) -> Post {
        self.query().await;
        self.post_row(id, fastrand::Rng::with_seed(id).usize(2_000..8_000))
    }

    /// 1 to 3 kB at first.
    pub(super) async fn remarks(&self, post: u64) -> Vec<Remark> {
        self.query().await;
        let row = |id| Remark { id, body: self.text(id, 250), author: self.blogger_row(author_of(id), 100) };
        self.remark_ids(post).map(row).collect()
    }

    /// 17 kB.
    pub(super) async fn page(&self, number: u64) -> Vec<Post> {
        self.query().await;
        (0..POSTS_PER_PAGE).map(|row| self.post_row(number * POSTS_PER_PAGE + row, 600)).collect()
    }

    async fn query(&self) {
        self.queries.fetch_add(1, Ordering::Relaxed);
        tokio::time::sleep(QUERY).await;
    }

    fn writes_of(&self, read: Read) -> u64 {
        self.writes.get(&read).copied().unwrap_or(0)
    }

    fn remark_ids(&self, post: u64) -> Range<u64> {
        let first = (post + 1) * 1_000;
        first..first + 3 + post % 5 + self.writes_of(Read::Remarks(post))
    }

    fn blogger_row(&self, id: u64, biography_bytes: usize) -> Blogger {
        Blogger {
            id,
            revision: self.writes_of(Read::Blogger(id)),
            name: self.text(id, 14),
            biography: self.text(id, biography_bytes),
            picture: format!("https://example.com/pictures/{id}.png"),
        }
    }

    fn post_row(&self, id: u64, body_bytes: usize) -> Post {
        Post {
            id,
            revision: self.writes_of(Read::Post(id)),
            title: self.text(id, 50),
            body: self.text(id, body_bytes),
            topics: (id..id + 3).map(|topic| self.text(topic, 8)).collect(),
            author: self.blogger_row(author_of(id), 100),
        }
    }

    fn text(&self, row: u64, bytes: usize) -> String {
        let start = fastrand::Rng::with_seed((row << 16) | bytes as u64).usize(..self.prose.len() - bytes);
        self.prose[start..start + bytes].to_owned()
    }
}

fn author_of(row: u64) -> u64 {
    fastrand::Rng::with_seed(row).u64(..BLOGGERS)
}

/// Words with Zipf frequencies, which the second tier compresses about as well as a language.
fn prose() -> String {
    let mut prose = String::new();
    for word in zipf::ranks(3_000, 0).take(30_000) {
        let mut letters = fastrand::Rng::with_seed(word);
        prose.extend((0..letters.u8(2..10)).map(|_| letters.lowercase()));
        prose.push(' ');
    }
    prose
}
