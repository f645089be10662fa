//! Mistakes in tags, in settings, and in the start of a program.

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

use hydracache::Tag;
use hydracache::bus::InMemoryInvalidationBus;
use hydracache::prelude::*;

use crate::process::{SECOND, installed, local, print_report};

static SOURCE: AtomicU64 = AtomicU64::new(1);

pub(crate) fn read() -> u64 {
    SOURCE.load(SeqCst)
}

/// Whether `call` returns the new state of the source after `write`.
pub(crate) fn is_reached(call: impl Fn() -> u64, write: impl Fn()) -> bool {
    call();
    SOURCE.fetch_add(1, SeqCst);
    write();
    call() == read()
}

#[cached(tags = ["score:{id}"])]
fn score(id: u64) -> u64 {
    read()
}

pub(crate) async fn misspelled_tag(cured: bool) -> Runtime {
    #[invalidates(tags = ["scores:{id}"])]
    fn planted_set_score(id: u64) {}
    #[invalidates(tags = ["score:{id}"])]
    fn set_score(id: u64) {}

    let write = if cured { set_score } else { planted_set_score };
    assert_eq!(is_reached(|| score(7), || write(7)), cured);
    Runtime::current()
}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "user", collection = "users")]
struct User {
    #[hydracache(id)]
    id: u64,
    role: u64,
}

#[derive(Clone)]
struct Page<T> {
    items: Vec<T>,
}

pub(crate) async fn value_before_write(cured: bool) -> Runtime {
    #[cached]
    fn revision() -> u64 {
        0
    }
    #[hydracache::cache_put(revision() = *row)]
    fn planted_save(row: &mut u64) -> u64 {
        *row += 1;
        *row
    }
    #[hydracache::cache_put(revision())]
    fn save(row: &mut u64) -> u64 {
        *row += 1;
        *row
    }

    let write = if cured { save } else { planted_save };
    write(&mut revision());
    assert_eq!(revision::peek(), if cured { Some(1) } else { None });
    Runtime::current()
}

pub(crate) async fn hidden_entity(cured: bool) -> Runtime {
    fn rows() -> Page<User> {
        Page { items: vec![User { id: 7, role: read() }] }
    }
    #[cached(only = ["staff:new"])]
    fn planted_page() -> Page<User> {
        rows()
    }
    #[cached(only = ["staff:new"], tags = |page| hydracache::entity_tags(&page.items))]
    fn page() -> Page<User> {
        rows()
    }
    #[invalidates(tags = ["staff:new", "staff"])]
    fn recruit() {}
    /// Right as it is, because the write names its tag.
    #[cached(only = ["staff"])]
    fn staff() -> Page<User> {
        rows()
    }
    #[invalidates(tags = ["user:{id}", "staff"])]
    fn promote(id: u64) {}

    let (runtime, call) = (installed(local()), if cured { page } else { planted_page });
    assert_eq!(is_reached(|| call().items[0].role, || promote(7)), cured);
    assert!(is_reached(|| call().items[0].role, recruit));
    assert!(is_reached(|| staff().items[0].role, || promote(7)));
    runtime
}

pub(crate) async fn unwritten_tag(cured: bool) -> Runtime {
    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "sale", collection = "sales")]
    struct Sale(#[hydracache(id)] u64);
    #[cached(only = ["sales", "sales_at:{till}"])]
    fn planted_total(till: u8) -> u64 {
        read()
    }
    #[cached(only = ["sales", "sales_of:{till}"])]
    fn total(till: u8) -> u64 {
        read()
    }
    #[invalidates(tags = ["sale:{id}", "sales_of:{till}"])]
    fn sell(id: u64, till: u8) {}

    let (runtime, call) = (installed(local()), if cured { total } else { planted_total });
    assert_eq!(is_reached(|| call(1), || sell(Sale(7).0, 1)), cured);
    runtime
}

pub(crate) async fn misspelled_read(cured: bool) -> Runtime {
    #[cached(tags = ["ban_of:{user}"])]
    fn planted_bans(user: u8) -> u64 {
        read()
    }
    #[cached(tags = ["bans_of:{user}"])]
    fn bans(user: u8) -> u64 {
        read()
    }
    #[invalidates(tags = ["bans_of:{user}"])]
    fn ban(user: u8) {}

    let (runtime, call) = (installed(local()), if cured { bans } else { planted_bans });
    assert_eq!(is_reached(|| call(1), || ban(1)), cured);
    runtime
}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "post", collection = "posts")]
struct Post(#[hydracache(id)] u64);

pub(crate) async fn wide_write(cured: bool) -> Runtime {
    #[cached(tags = ["post:{id}"])]
    fn post(id: u64) -> Post {
        Post(id)
    }
    #[cached(tags = ["posts"])]
    fn list() -> Vec<Post> {
        vec![Post(read())]
    }
    #[cached(only = ["topic:{topic}"])]
    fn of_topic(topic: u8) -> Vec<Post> {
        vec![Post(read())]
    }
    #[cached(tags = ["posts"])]
    fn count() -> u64 {
        read()
    }
    #[cached]
    fn newest() -> Post {
        Post(read())
    }
    #[invalidates(tags = ["post:{id}", "posts"])]
    fn planted_insert(id: u64) {}
    #[invalidates(tags = ["post:{id}", "topic:1"])]
    fn insert(id: u64) {}

    let (runtime, write) = (installed(local()), if cured { insert } else { planted_insert });
    assert!(runtime.problems().concat().contains("`of_topic`"));
    post(0);
    let calls: [fn() -> u64; 4] = [|| list()[0].0, || of_topic(1)[0].0, count, || newest().0];
    assert_eq!(calls.map(|call| is_reached(call, || write(read()))), [true; 4]);
    assert_eq!(post::peek(0).is_some(), cured, "whether another row is left");
    runtime
}

pub(crate) async fn two_spellings(cured: bool) -> Runtime {
    #[derive(Clone, Copy, KeySegment)]
    struct Id(u8);
    impl std::fmt::Display for Id {
        fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            write!(f, "{:03}", self.0)
        }
    }
    #[cached(tags = ["shelf:{id}"])]
    fn shelf(id: Id) -> u64 {
        read()
    }

    let runtime = installed(local());
    let tag = || if cured { Tag::entity("shelf", Id(7)) } else { format!("shelf:{}", Id(7)).into() };
    assert!(is_reached(|| shelf(Id(7)), || runtime.default_cache().invalidate_tag(tag()).fire()));
    assert_eq!(shelf::peek(Id(7)).is_some(), cured, "whether it is still cached");
    runtime
}

#[cached(cache = "pictures", tags = ["pictures"])]
pub(crate) fn planted_picture() {}

fn connected() -> hydracache::LocalBuilder {
    local().invalidation_bus(InMemoryInvalidationBus::default())
}

pub(crate) async fn no_cache(cured: bool) -> Runtime {
    let runtime = if cured { installed(local()) } else { Runtime::current() };
    (0..2).for_each(|_| planted_picture());
    assert_eq!(planted_picture::stats().hits, u64::from(cured));
    assert_ne!(runtime.problems().concat().contains("planted_picture"), cured);
    runtime
}

pub(crate) async fn switched_off(cured: bool) -> Runtime {
    assert_eq!(is_reached(|| score(7), || ()), cured);
    Runtime::current()
}

pub(crate) async fn in_bytes(_: bool) -> Runtime {
    installed(local().max_bytes(1 << 20))
}

/// The child reports, on a new thread, because the executor does not survive a fork.
pub(crate) async fn forked(cured: bool) -> Runtime {
    let start = || crate::process::built(connected());
    let inherited = (!cured).then(start);
    if let Some(runtime) = &inherited {
        // Its threads must have started, or the child could inherit a lock that they hold.
        runtime.default_cache().flush().await.unwrap();
        runtime.default_cache().drain(60 * SECOND).await.unwrap();
    }
    if let fork::Fork::Parent(child) = fork::fork().unwrap() {
        std::process::exit((fork::waitpid(child).unwrap() != 0).into());
    }
    let child = std::thread::spawn(move || {
        let runtime = inherited.unwrap_or_else(start);
        assert_ne!(runtime.sync_scope(|| is_reached(|| score(7), || ())), cured);
        tokio::runtime::Runtime::new().unwrap().block_on(print_report(&runtime));
    });
    std::process::exit(child.join().is_err().into())
}
