//! The cache of the blog, written twice: with attributes, and with plain commands of the same Redis client.

use hydracache::{HydraCache, Runtime, cached, invalidates};
use hydracache_cluster::{RedisBus, RedisTier};
use redis::cmd;
use serde::{Deserialize, Serialize};

use super::blog::{Blog, Blogger, Post, Read, Remark, Write};
use crate::contestants::ours::runtime_with;
use crate::redis_server::{Connection, TIMEOUT};

#[cached(crate = ::hydracache, name = "blog.blogger", skip(blog), tags = ["blogger:{id}"], ttl = "5m")]
async fn blogger(blog: &Blog, id: u64) -> Blogger {
    blog.blogger(id).await
}

#[cached(crate = ::hydracache, name = "blog.post", skip(blog), tags = ["post:{id}"], ttl = "5m")]
async fn post(blog: &Blog, id: u64) -> Post {
    blog.post(id).await
}

#[cached(crate = ::hydracache, name = "blog.remarks", skip(blog), only = ["discussion:{post}"], ttl = "5m")]
async fn remarks(blog: &Blog, post: u64) -> Vec<Remark> {
    blog.remarks(post).await
}

#[cached(crate = ::hydracache, name = "blog.page", skip(blog), ttl = "5m")]
async fn page(blog: &Blog, number: u64) -> Vec<Post> {
    blog.page(number).await
}

#[invalidates(crate = ::hydracache, tags = ["blogger:{id}"])]
async fn rename_blogger(blog: &mut Blog, id: u64) {
    blog.apply(Write::RenameBlogger(id));
}

#[invalidates(crate = ::hydracache, tags = ["post:{id}"])]
async fn edit_post(blog: &mut Blog, id: u64) {
    blog.apply(Write::EditPost(id));
}

#[invalidates(crate = ::hydracache, tags = ["discussion:{post}"])]
async fn add_remark(blog: &mut Blog, post: u64) {
    blog.apply(Write::AddRemark(post));
}

#[derive(Clone, Copy)]
pub(super) enum Kind {
    ByHand,
    Tier,
    Bus,
    /// The middleware of the guide.
    BusWithCookie,
    BusWithEachRequest,
}

impl Kind {
    /// The reference comes first.
    pub(super) const ALL: [Self; 5] =
        [Self::ByHand, Self::Tier, Self::Bus, Self::BusWithCookie, Self::BusWithEachRequest];

    pub(super) fn caption(self) -> &'static str {
        match self {
            Self::ByHand => "by hand",
            Self::Tier => "`RedisTier`",
            Self::Bus => "`RedisBus`",
            Self::BusWithCookie => "`RedisBus`, `try_catch_up` for the 10 % with a cookie",
            Self::BusWithEachRequest => "`RedisBus`, `try_catch_up` for each request",
        }
    }

    pub(super) fn catches_up(self, has_cookie: bool) -> bool {
        match self {
            Self::ByHand | Self::Tier | Self::Bus => false,
            Self::BusWithCookie => has_cookie,
            Self::BusWithEachRequest => true,
        }
    }
}

#[derive(PartialEq, Serialize, Deserialize)]
pub(super) enum Answer {
    Blogger(Blogger),
    Post(Post),
    Remarks(Vec<Remark>),
    Page(Vec<Post>),
}

impl Answer {
    pub(super) async fn without_cache(blog: &Blog, read: Read) -> Self {
        match read {
            Read::Blogger(id) => Self::Blogger(blog.blogger(id).await),
            Read::Post(id) => Self::Post(blog.post(id).await),
            Read::Remarks(post) => Self::Remarks(blog.remarks(post).await),
            Read::Page(number) => Self::Page(blog.page(number).await),
        }
    }
}

pub(super) enum Cache {
    ByHand(Connection),
    /// The runtime of the process.
    Annotated(Runtime),
}

impl Cache {
    pub(super) async fn connect(kind: Kind, url: &str) -> Self {
        let builder = match kind {
            Kind::ByHand => return Self::ByHand(Connection::open(url).await),
            Kind::Tier => HydraCache::local().tier(RedisTier::connect(url)),
            Kind::Bus | Kind::BusWithCookie | Kind::BusWithEachRequest => {
                HydraCache::local().invalidation_bus(RedisBus::connect(url).expect("the URL is right"))
            }
        };
        let cache = builder.max_capacity(100_000).tier_timeout(TIMEOUT).build();
        cache.remove("connected").await.expect("the server runs");
        Self::Annotated(runtime_with(cache).install().expect("the settings are right"))
    }

    pub(super) async fn read(&self, blog: &Blog, read: Read) -> Answer {
        match (self, read) {
            (Self::ByHand(redis), _) => redis.get_or_set(key(read), Answer::without_cache(blog, read)).await,
            (Self::Annotated(_), Read::Blogger(id)) => Answer::Blogger(blogger(blog, id).await),
            (Self::Annotated(_), Read::Post(id)) => Answer::Post(post(blog, id).await),
            (Self::Annotated(_), Read::Remarks(post)) => Answer::Remarks(remarks(blog, post).await),
            (Self::Annotated(_), Read::Page(number)) => Answer::Page(page(blog, number).await),
        }
    }

    pub(super) async fn write(&self, blog: &mut Blog, write: Write) {
        match (self, write) {
            (Self::ByHand(redis), _) => {
                blog.apply(write);
                let keys: Vec<_> = blog.changed_by(write).into_iter().map(key).collect();
                redis.send::<()>(cmd("DEL").arg(keys)).await;
            }
            (Self::Annotated(_), Write::RenameBlogger(id)) => rename_blogger(blog, id).await,
            (Self::Annotated(_), Write::EditPost(id)) => edit_post(blog, id).await,
            (Self::Annotated(_), Write::AddRemark(post)) => add_remark(blog, post).await,
        }
    }

    /// Waits for the writes of the other replica.
    pub(super) async fn catch_up(&self) {
        if let Self::Annotated(runtime) = self {
            let has_caught_up = runtime.try_catch_up().await.expect("a tier and `RedisBus` can catch up");
            assert!(has_caught_up, "Redis did not answer in time");
        }
    }
}

fn key(read: Read) -> String {
    match read {
        Read::Blogger(id) => format!("blogger:{id}"),
        Read::Post(id) => format!("post:{id}"),
        Read::Remarks(post) => format!("remarks:{post}"),
        Read::Page(number) => format!("page:{number}"),
    }
}
