//! Absent rows, long lists and nested entities, whose tags are known only after the load.

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

use fastrand::Rng;
use hydracache::{HydraCacheEntity, Runtime, cached, invalidates};
use serde::{Deserialize, Serialize};

use crate::meter::{Figures, Meter, popular, problems};
use crate::replicas::{LEASE, Place, Replicas};

#[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "user", collection = "users")]
struct User(#[hydracache(id)] u64);

#[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "ban")]
struct Ban(#[hydracache(id)] u64);

#[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "product")]
struct Product(#[hydracache(id)] u64);

#[cached(skip(meter, newest))]
async fn user(meter: &Meter, newest: &AtomicU64, id: u64) -> Option<User> {
    meter.load();
    (id <= newest.load(SeqCst)).then_some(User(id))
}

#[invalidates(tags = ["user:{id}"])]
async fn sign_up(newest: &AtomicU64, id: u64) {
    newest.store(id, SeqCst);
}

/// Both replicas ask for a user before and after the insert.
#[tokio::main(flavor = "current_thread")]
pub(crate) async fn sign_ups() -> Figures {
    let (replicas, meter, newest) =
        (Replicas::start(Place::Redis).await, Meter::default(), AtomicU64::new(0));
    for id in 1..=20 {
        for request in 0..4 {
            meter.compare(replicas.read(request, user(&meter, &newest, id)).await, None);
        }
        replicas.write(0, sign_up(&newest, id)).await;
        for request in 0..4 {
            meter.compare(replicas.read(request, user(&meter, &newest, id)).await, Some(User(id)));
        }
    }
    replicas.costs(&meter)
}

/// Its `ttl` outlasts the workloads, because Redis does not follow the simulated time.
#[cached(skip(meter), ttl = "24h")]
async fn ban(meter: &Meter, visitor: u64) -> Option<Ban> {
    meter.load();
    (visitor == 0).then_some(Ban(visitor))
}

#[cached(skip(meter), ttl = "24h")]
async fn may_enter(meter: &Meter, visitor: u64) -> bool {
    meter.load();
    ban(meter, visitor).await.is_none()
}

/// A write that concerns no entity.
async fn change_cart(runtime: &Runtime, cart: u64) {
    runtime.default_cache().invalidate_tag(format!("cart:{cart}")).await.unwrap();
}

async fn visit(replicas: &Replicas, meter: &Meter, round: usize) {
    for visitor in 0..20 {
        meter.compare(replicas.read(round, may_enter(meter, visitor)).await, visitor != 0);
    }
}

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn absent_beside_writes() -> Figures {
    let (replicas, meter) = (Replicas::start(Place::Memory).await, Meter::default());
    for round in 0..10 {
        visit(&replicas, &meter, round).await;
        change_cart(&replicas.runtimes[0], round as u64).await;
    }
    replicas.figures(&meter)
}

/// A lease passes between the visits. It is not renewed, so the commands would not be those of a service.
#[tokio::main(flavor = "current_thread")]
pub(crate) async fn absent_without_writes() -> Figures {
    let (replicas, meter) = (Replicas::start(Place::Redis).await, Meter::default());
    for round in 0..10 {
        visit(&replicas, &meter, round).await;
        replicas.clock.advance(LEASE);
    }
    vec![meter.wrong_answers(), meter.loads(), problems(&replicas.runtimes)]
}

/// While this query runs, the other replica changes five carts.
pub(crate) async fn slow_query(meter: &Meter, other: &Runtime) -> impl Iterator<Item = u64> {
    meter.load();
    let (other, first) = (other.clone(), 5 * meter.loads().1);
    let writes = async move {
        for cart in first..first + 5 {
            change_cart(&other, cart).await;
        }
    };
    tokio::spawn(writes).await.unwrap();
    0..50
}

#[cached(skip(meter, other), tags = ["offers"], ttl = "1h")]
async fn offers(meter: &Meter, other: &Runtime) -> Vec<Product> {
    slow_query(meter, other).await.map(Product).collect()
}

#[cached(skip(meter, other), ttl = "1h", tags = |ids| ids.iter().map(|id| format!("product:{id}")).collect::<Vec<_>>())]
async fn offered_ids(meter: &Meter, other: &Runtime) -> Vec<u64> {
    slow_query(meter, other).await.collect()
}

#[tokio::main(flavor = "current_thread")]
async fn call_30_times(length: impl AsyncFn(&Meter, &Runtime) -> usize) -> Figures {
    let (replicas, meter) = (Replicas::start(Place::Redis).await, Meter::default());
    for _ in 0..30 {
        meter.compare(replicas.read(0, length(&meter, &replicas.runtimes[1])).await, 50);
    }
    vec![meter.wrong_answers(), meter.loads(), problems(&replicas.runtimes)]
}

pub(crate) fn list_beside_writes() -> Figures {
    call_30_times(async |meter, other| offers(meter, other).await.len())
}

pub(crate) fn tagged_list_beside_writes() -> Figures {
    call_30_times(async |meter, other| offered_ids(meter, other).await.len())
}

#[cached(skip(meter), tags = ["catalogue:{page}"], ttl = "5m")]
async fn catalogue(meter: &Meter, page: u64) -> Vec<Product> {
    meter.load();
    (500 * page..500 * (page + 1)).map(Product).collect()
}

#[invalidates(tags = ["catalogue:{page}"])]
async fn edit_catalogue(page: u64) {}

/// Each list is loaded, invalidated, and loaded again with the same rows.
#[tokio::main(flavor = "current_thread")]
pub(crate) async fn long_list() -> Figures {
    const PAGES: u64 = 10;
    let (replicas, meter) = (Replicas::start(Place::Redis).await, Meter::default());
    let (server, mut figures) = (replicas.server.as_ref().unwrap(), Vec::new());
    for name in ["Redis commands a first load", "Redis commands a later load"] {
        server.reset_commands();
        for page in 0..PAGES {
            meter.compare(replicas.read(0, catalogue(&meter, page)).await.len(), 500);
        }
        figures.push((name, server.commands() / PAGES));
        for page in 0..PAGES {
            replicas.write(0, edit_catalogue(page)).await;
        }
    }
    let hours = server.hours_to_live();
    figures.push(("Redis keys a list", hours.len() as u64 / PAGES));
    figures.push(("sum of their lifetimes, h", hours.iter().sum::<u64>() / PAGES));
    figures.extend([meter.wrong_answers(), meter.loads(), problems(&replicas.runtimes)]);
    figures
}

#[derive(Clone, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "post", collection = "posts")]
struct Post {
    #[hydracache(id)]
    id: u64,
    revision: u64,
    author: User,
}

const POSTS: u64 = 100;

/// The revision of each post.
struct Blog(Vec<AtomicU64>);

impl Blog {
    fn revision(&self, id: u64) -> &AtomicU64 {
        &self.0[usize::try_from(id).unwrap()]
    }

    fn post(&self, id: u64) -> Post {
        Post { id, revision: self.revision(id).load(SeqCst), author: User(id % 10) }
    }
}

#[cached(skip(meter, blog), tags = ["post:{id}"], ttl = "1h")]
async fn post(meter: &Meter, blog: &Blog, id: u64) -> Post {
    meter.load();
    blog.post(id)
}

#[invalidates(tags = ["post:{id}"])]
async fn edit_post(blog: &Blog, id: u64) {
    blog.revision(id).fetch_add(1, SeqCst);
}

/// Each tenth request edits a post, which must not end the other posts of its author. No user changes.
#[tokio::main(flavor = "current_thread")]
pub(crate) async fn posts_with_authors() -> Figures {
    let replicas = Replicas::start(Place::Redis).await;
    let meter = Meter::default();
    let blog = Blog((0..POSTS).map(|_| AtomicU64::new(0)).collect());
    let mut random = Rng::with_seed(1);
    for request in 0..600 {
        let id = popular(&mut random, POSTS);
        if random.u8(..10) == 0 {
            replicas.write(request, edit_post(&blog, id)).await;
        } else {
            meter.compare(replicas.read(request, post(&meter, &blog, id)).await, blog.post(id));
        }
    }
    replicas.figures(&meter)
}
