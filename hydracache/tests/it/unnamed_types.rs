//! Types that a caller chooses, although the signature has no name for them.

use std::marker::PhantomData;
use std::sync::Arc;

use hydracache::bus::CacheInvalidation;
#[cfg(feature = "sharing")]
use hydracache::bus::{CacheInvalidationBus, CacheInvalidationReceive, InMemoryInvalidationBus};
use hydracache::{HydraCache, KeySegment, Runtime, cache_put, cached, invalidates};

use crate::support::{isolated_sync, runtime_over};

#[derive(KeySegment)]
struct UserId(u64);

#[derive(KeySegment)]
struct OrderId(u64);

trait Id: KeySegment {
    fn table(&self) -> String {
        std::any::type_name::<Self>().rsplit(':').next().unwrap().to_owned()
    }
}

impl Id for UserId {}
impl Id for OrderId {}

#[cached(name = "table", skip(log))]
fn table(id: impl Id, log: &impl std::fmt::Debug) -> String {
    let _ = log;
    id.table()
}

#[cached(key = (tenant(), id))]
async fn in_context(id: &impl Id) -> String {
    id.table()
}

fn tenant() -> u64 {
    1
}

#[hydracache::test]
async fn each_type_behind_impl_trait_has_its_own_entry() {
    for _ in 0..3 {
        assert_eq!([table(UserId(7), &1), table(OrderId(7), &"other")], ["UserId", "OrderId"]);
        assert_eq!(table(UserId(7), &'x'), "UserId");
        assert_eq!([in_context(&UserId(7)).await, in_context(&OrderId(7)).await], ["UserId", "OrderId"]);
    }
    assert_eq!((table::stats().loads, in_context::stats().loads), (2, 2));
}

/// With this bound a function can tell one kind of string from another.
trait Name: AsRef<str> + KeySegment {}

impl<T: AsRef<str> + KeySegment> Name for T {}

#[cached]
fn length(name: impl Name) -> usize {
    name.as_ref().len()
}

#[invalidates(length(name.clone()))]
fn rename(name: String) {
    drop(name);
}

#[cache_put(length(name.to_owned()))]
fn set_length(name: &str) -> usize {
    name.len() + 1
}

#[test]
fn a_write_with_one_type_reaches_the_entries_of_the_others() {
    // The last two keys are too long to be stored as they are, one of them only with its type.
    for name in ["ada".to_owned(), "x".repeat(970), "x".repeat(5_000)] {
        let writes: [fn(&str); 5] = [
            |name| _ = length::refresh(name.to_owned()),
            |name| rename(name.to_owned()),
            |name| _ = set_length(name),
            |name| length::put(name.to_owned(), 0).fire(),
            |name| length::expire(name.to_owned()).fire(),
        ];
        isolated_sync(|| {
            length("other");
            for write in writes {
                length(name.as_str());
                assert_eq!(length::peek(name.as_str()), Some(name.len()));
                write(&name);
                assert_eq!((length::peek(name.as_str()), length::peek("other")), (None, Some(5)));
            }
        });
    }
}

#[cached(key = name.as_ref())]
fn greeting(name: impl AsRef<str>) -> String {
    format!("Hello, {}", name.as_ref())
}

#[hydracache::test(audit = false)]
async fn strings_share_their_entry_if_the_function_cannot_tell_them_apart() {
    greeting::put(String::from("ada"), "Hi".to_owned()).await.unwrap();
    assert_eq!(
        [greeting("ada"), greeting(std::borrow::Cow::from("ada")), greeting(Arc::<str>::from("ada"))],
        ["Hi"; 3]
    );
}

/// Stored records can have the key `table@0:7` for all types.
#[cfg(feature = "sharing")]
#[tokio::test]
async fn invalidations_cross_between_keys_with_and_without_types() {
    let bus = Arc::new(InMemoryInvalidationBus::default());
    let (mut messages, runtime) =
        (bus.subscribe(), runtime_over(HydraCache::local().shared_invalidation_bus(bus).build()));
    runtime
        .scope(async {
            let key = CacheInvalidation::Key("table@0:7".to_owned());
            table::invalidate(UserId(7)).await.unwrap();
            while !matches!(messages.recv().await, CacheInvalidationReceive::Message(it) if *it.invalidation() == key) {}
            table(UserId(7), &());
            Runtime::current().default_cache().invalidate_key("table@0:7").await.unwrap();
            assert_eq!(table::peek(UserId(7)), None);
        })
        .await;
}

struct Repository<T>(PhantomData<T>);

impl<T> Repository<T> {
    #[cached(name = "repository.size", receiver = skip)]
    fn size(&self, id: u64) -> u64 {
        id * size_of::<T>() as u64
    }
}

trait Table<Id> {
    #[cached(name = "table.name", receiver = skip)]
    fn name(&self) -> String {
        format!("{} {}", std::any::type_name::<Self>(), size_of::<Id>())
    }
}

impl<Id> Table<Id> for u8 {}
impl Table<u8> for u16 {}

#[hydracache::test]
async fn each_type_of_a_generic_block_or_a_trait_has_its_own_entry() {
    for _ in 0..3 {
        assert_eq!([Repository::<u8>(PhantomData).size(7), Repository::<u32>(PhantomData).size(7)], [7, 28]);
        assert_eq!(
            [Table::<u8>::name(&1_u8), Table::<u16>::name(&1_u8), 1_u16.name()],
            ["u8 1", "u8 2", "u16 1"]
        );
    }
    assert_eq!(Runtime::current().default_cache().stats().loads, 5);
}

struct Plain;

impl Plain {
    #[cached(name = "plain.here", receiver = skip)]
    async fn here(&self, id: u64) -> u64 {
        id
    }
}

mod elsewhere {
    impl super::Plain {
        #[hydracache::cached(name = "plain.elsewhere", receiver = skip)]
        pub(super) fn elsewhere(&self, id: u64) -> u64 {
            id
        }
    }
}

#[hydracache::test]
async fn a_method_of_one_type_keeps_the_key_of_earlier_releases() {
    Plain.here(Plain.elsewhere(7)).await;
    for key in ["plain.here@0:7", "plain.elsewhere@0:7"] {
        assert!(Runtime::current().default_cache().contains_key(key).await, "{key}");
    }
}

#[cfg(feature = "chrono")]
mod zones {
    use chrono::{DateTime, TimeZone as _};
    use chrono_tz::{Etc, Europe, Tz};

    #[hydracache::cached]
    fn place(at: DateTime<Tz>) -> String {
        at.timezone().name().to_owned()
    }

    #[hydracache::test]
    async fn zones_with_the_same_offset_have_their_own_entries_and_one_invalidation() {
        // Oslo may be an alias of Berlin, with all the same offsets.
        let zones = [Europe::Berlin, Europe::Paris, Europe::Oslo, Tz::UTC, Etc::UTC];
        let moments = zones.map(|zone| zone.timestamp_opt(1_700_000_000, 0).unwrap());
        for _ in 0..3 {
            assert_eq!(moments.map(place), zones.map(Tz::name));
        }
        assert_eq!(place::stats().loads, 5);
        place::invalidate(moments[1]).await.unwrap();
        assert_eq!(moments.map(place::peek), [const { None }; 5]);
    }
}
