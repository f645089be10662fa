//! Writes whose tags look right but miss a function, and similar ones that must not be reported.

use hydracache::prelude::*;

use crate::process::{installed, local};
use crate::setup::{is_reached, read};

#[derive(Debug, Clone, HydraCacheEntity)]
#[hydracache(entity = "buyer", collection = "buyers")]
struct Buyer(#[hydracache(id)] u64, u64);

#[cached(tags = ["buyer:{id}"])]
fn buyer(id: u64) -> Buyer {
    Buyer(id, read())
}

#[invalidates(tags = ["buyer:{id}"])]
fn block(id: u64) {}

pub(crate) async fn misspelled_last_segment(cured: bool) -> Runtime {
    #[cached(tags = ["buyer:{id}:orders"])]
    fn orders(id: u64) -> u64 {
        read()
    }
    #[invalidates(tags = ["buyer:{id}:order"])]
    fn planted_order(id: u64) {}
    #[invalidates(tags = ["buyer:{id}:orders"])]
    fn order(id: u64) {}
    #[invalidates(tags = ["buyer:{id}:{section}"])]
    fn edit(id: u64, section: &str) {}
    #[cached(tags = ["site:https://{host}"])]
    fn home(host: &str) -> u64 {
        read()
    }
    #[invalidates(tags = ["site:{url}"])]
    fn publish(url: &str) {}

    let runtime = installed(local());
    let write = if cured { order } else { planted_order };
    assert_eq!(is_reached(|| orders(7), || write(7)), cured);
    assert!(runtime.problems().concat().contains("did you mean `buyer:{id}:orders`?"));
    assert!(is_reached(|| orders(8), || edit(8, "orders")));
    assert!(is_reached(|| home("example.org"), || publish("https://example.org")));
    runtime
}

pub(crate) async fn tenant_before_composite_id(cured: bool) -> Runtime {
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "seat")]
    struct Seat(#[hydracache(id)] (u8, u8), u64);
    #[cached(only = [])]
    fn best_seat() -> Seat {
        Seat((1, 2), read())
    }
    #[invalidates(tags = ["seat:{tenant}:{hall}:{id}"])]
    fn planted_reprice(tenant: u8, hall: u8, id: u8) {}
    #[invalidates(tags = ["seat:{tenant}:{hall}:{id}", "seat:{hall}:{id}"])]
    fn reprice(tenant: u8, hall: u8, id: u8) {}

    let runtime = installed(local());
    let write = if cured { reprice } else { planted_reprice };
    assert_eq!(is_reached(|| best_seat().1, || write(9, 1, 2)), cured);
    runtime
}

/// Two segments after the name of an entity, but the tag of other data.
fn a_tag_for_a_pair_of_rows_works() -> bool {
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "courier")]
    struct Courier(#[hydracache(id)] u64);
    #[cached(only = [])]
    fn courier(id: u64) -> Courier {
        Courier(id)
    }
    #[cached(tags = ["courier:{viewer}:{id}"])]
    fn rating(viewer: u64, id: u64) -> u64 {
        read()
    }
    #[invalidates(tags = ["courier:{viewer}:{id}"])]
    fn rate(viewer: u64, id: u64) {}

    is_reached(|| rating(1, courier(7).0), || rate(1, 7))
}

pub(crate) async fn tenant_before_id(cured: bool) -> Runtime {
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "seller")]
    struct Seller(#[hydracache(id)] u64, u64);
    #[cached(tags = ["seller:{id}"])]
    fn seller(id: u64) -> Seller {
        Seller(id, read())
    }
    #[invalidates(tags = ["seller:{shop}:{id}"])]
    fn planted_rename(shop: u8, id: u64) {}
    #[invalidates(tags = ["seller:{shop}:{id}", "seller:{id}"])]
    fn rename(shop: u8, id: u64) {}
    #[cached(tags = ["tenant:{tenant}:buyer:{id}"])]
    fn address(tenant: u8, id: u64) -> u64 {
        read()
    }
    #[invalidates(tags = ["tenant:{tenant}:buyer:{id}"])]
    fn planted_relocate(tenant: u8, id: u64) {}

    let refusal = Runtime::builder().install().unwrap_err().to_string();
    assert!(refusal.contains("planted_rename"), "{refusal}");
    assert!(!refusal.contains("planted_relocate"), "its tag may be meant only for the address");
    let runtime = Runtime::current();
    let write = if cured { rename } else { planted_rename };
    assert_eq!(is_reached(|| seller(7).1, || write(1, 7)), cured);
    assert!(is_reached(|| address(1, 8), || planted_relocate(1, 8)));
    assert!(!is_reached(|| buyer(8).1, || planted_relocate(1, 8)));
    assert!(runtime.problems().concat().contains("planted_relocate"));
    assert!(a_tag_for_a_pair_of_rows_works());
    runtime
}

pub(crate) async fn rows_under_a_longer_tag(cured: bool) -> Runtime {
    #[derive(Debug, Clone)]
    struct Friends(Buyer);
    #[cached(tags = ["buyer:{id}:friends"])]
    fn planted_friends(id: u64) -> Friends {
        Friends(Buyer(8, read()))
    }
    #[cached(tags = ["buyer:{id}:friends", "buyer:*"])]
    fn friends(id: u64) -> Friends {
        Friends(Buyer(8, read()))
    }

    let runtime = installed(local());
    let call = if cured { friends } else { planted_friends };
    assert_eq!(is_reached(|| call(7).0.1, || block(8)), cured);
    runtime
}

pub(crate) async fn list_with_second_source(cured: bool) -> Runtime {
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "clerk", collection = "clerks")]
    struct Clerk(#[hydracache(id)] u64);
    #[cached(tags = ["clerk:{id}"])]
    fn clerk(id: u64) -> Clerk {
        Clerk(id)
    }
    #[cached(tags = ["clerks", "settings"])]
    fn on_duty() -> Vec<Clerk> {
        vec![Clerk(read())]
    }
    #[invalidates(tags = ["clerk:{id}", "clerks"])]
    fn planted_employ(id: u64) {}
    #[invalidates(tags = ["clerk:{id}"])]
    fn employ(id: u64) {}

    let runtime = installed(local());
    let write = if cured { employ } else { planted_employ };
    clerk(1);
    assert!(is_reached(|| on_duty()[0].0, || write(99)));
    assert_eq!(clerk::peek(1).is_some(), cured);
    runtime
}
