//! Runs each kind of write against each kind of read, and compares `/graph` with the entries that were
//! really invalidated.

use std::collections::BTreeSet;

use hydracache::{HydraCacheEntity, Tag, cache_put, cached, cached_impl, invalidates};

use self::planets::get as planet;
use crate::client::{Client, Shelf};

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "pilot", collection = "pilots", tags = ["crew:{crew}"])]
struct Pilot {
    #[hydracache(id)]
    id: u8,
    crew: u8,
    #[hydracache(tenant)]
    airline: u8,
}

const PILOT: Pilot = Pilot { id: 1, crew: 1, airline: 1 };

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "flight")]
struct Flight(#[hydracache(id)] u8, Pilot);

mod planets {
    #[hydracache::cached]
    pub(super) fn get(id: u8) {}

    pub(super) struct Hangar;

    #[hydracache::cached_impl]
    impl Hangar {
        #[cached]
        pub(super) fn get(id: u8) {}
    }
}

struct Hangar;

#[cached_impl]
impl Hangar {
    #[cached]
    fn get(id: u8) {}

    #[invalidates(Self::get(id))]
    fn close(id: u8) {}
}

struct Tower;

#[cached_impl]
impl Tower {
    #[cached]
    fn get(id: u8) {}
}

trait Staffed {
    fn relieve(id: u8);
}

impl Staffed for Tower {
    #[invalidates(all(Self::get))]
    fn relieve(_id: u8) {}
}

/// The name of a cached function, a call of it, and whether that call is cached.
type Read = (&'static str, fn(), fn() -> bool);

macro_rules! reads {
    ($(#[$attribute:meta] $name:ident($id:ident) -> $output:ty = $value:expr;)*) => {
        $(#[$attribute] fn $name($id: u8) -> $output { $value })*

        fn reads() -> Vec<Read> {
            vec![
                $(($name::NAME, || _ = $name(1), || $name::peek(1).is_some()),)*
                (planet::NAME, || planet(1), || planet::peek(1).is_some()),
                method!(Hangar),
                method!(Tower),
                method!(planets::Hangar),
            ]
        }
    };
}

macro_rules! method {
    ($owner:ty) => {
        (<$owner>::get_cache().name(), || <$owner>::get(1), || <$owner>::get_cache().peek(1).is_some())
    };
}

reads! {
    #[cached] get(id) -> u8 = id;
    #[cached(tags = ["pilot:{id}"])] name(id) -> u8 = id;
    #[cached(tags = ["pilot:{id}:hours"])] hours(id) -> u8 = id;
    #[cached(tags = ["pilots"])] count(id) -> u8 = id;
    #[cached(tags = ["pilot:*"])] summary(id) -> u8 = id;
    #[cached(tags = ["runway:*"])] without_derive(id) -> u8 = id;
    #[cached(tags = |crew| [format!("crew:{crew}")])] by_closure(id) -> u8 = id;
    #[cached(tags = [{ let _ = '"'; Tag::from("weather") }])] by_block(id) -> u8 = id;
    #[cached] row(id) -> Pilot = PILOT;
    #[cached] nested(id) -> Flight = Flight(id, PILOT);
    #[cached] list(id) -> Vec<Pilot> = vec![PILOT];
    #[cached(tags = ["pilots", "weather"])] with_second_source(id) -> Vec<Pilot> = vec![PILOT];
    #[cached(tags = ["crew:{id}"])] narrow_list(id) -> Vec<Pilot> = vec![PILOT];
}

type Write = (&'static str, fn(u8));

macro_rules! writes {
    ($($(#[$attribute:meta])+ $name:ident($id:ident);)*) => {
        $($(#[$attribute])+ fn $name($id: u8) { let _ = $id; })*

        const WRITES: &[Write] =
            &[$((stringify!($name), $name),)* ("close", Hangar::close), ("relieve", Tower::relieve)];
    };
}

writes! {
    #[invalidates(get(id))] same_module(id);
    #[invalidates(planets::get(id))] other_module(id);
    #[invalidates(planet(id))] renamed(id);
    #[invalidates(all(planet), for each in [id] { name(each) }, row(id))] several(id);
    #[invalidates(Hangar::get(id))] method(id);
    #[invalidates(planets::Hangar::get(id))] method_in_other_module(id);
    #[cache_put(planet(id))] put(id);
    #[invalidates(all(count))] #[invalidates(tags = ["flight:{id}"])] stacked(id);
    #[invalidates(tags = ["pilot:{id}"])] one_row(id);
    #[invalidates(tags = ["pilot:1"])] fixed_row(id);
    #[invalidates(tags = ["pilot:{id}:hours"])] longer_tag(id);
    #[invalidates(tags = ["pilots"])] collection(id);
    #[invalidates(tags = ["pilot:*"])] any_row(id);
    #[invalidates(tags = ["crew:{id}"])] parent(id);
    #[invalidates(tags = ["tenant:{id}"])] tenant(id);
    #[invalidates(tags = ["weather"])] constant(id);
    #[invalidates(for each in [id] { tags = ["runway:{each}"] })] in_loop(id);
}

/// The reads whose entries a write invalidates or stores.
fn affected_by(write: fn(u8)) -> BTreeSet<&'static str> {
    Shelf::new(100).runtime.sync_scope(|| {
        // A write stores values only for a function that has loaded one.
        planet(2);
        write(1);
        let mut affected = BTreeSet::new();
        for (name, call, is_cached) in reads() {
            if is_cached() {
                affected.insert(name);
            }
            call();
            assert!(is_cached(), "{name}");
        }
        write(1);
        affected.extend(reads().iter().filter(|(_, _, is_cached)| !is_cached()).map(|(name, ..)| name));
        affected
    })
}

#[tokio::test]
async fn the_graph_has_exactly_the_links_by_which_entries_are_invalidated() {
    let graph = Shelf::new(100).runtime.sync_scope(Client::new).get("/graph").await;
    let mut differences = Vec::new();
    for &(name, write) in WRITES {
        let edges = graph.as_array().unwrap().iter().filter(|edge| edge["write"] == format!("links::{name}"));
        let reads = edges.map(|edge| edge["read"].as_str().unwrap());
        let predicted: BTreeSet<_> = reads.filter(|read| read.starts_with(module_path!())).collect();
        let affected = affected_by(write);
        assert!(!affected.is_empty(), "{name}");
        differences.extend(predicted.difference(&affected).map(|read| format!("{name} spares {read}")));
        differences.extend(affected.difference(&predicted).map(|read| format!("{name} invalidates {read}")));
    }
    assert!(differences.is_empty(), "{differences:#?}");
}
