//! HydraCache for databases: a prepared query, and `get` of the same key.

use arrayvec::ArrayString;
use hydracache::HydraCache;
use hydracache_db::{DbCache, PreparedQueryPolicy, RefreshPolicy};

use crate::contestant::{Contestant, ContestantSpec, Expected, block_on};
use crate::workload::{Failure, Ids, Record, capacity_for, load};

pub(crate) const GET: &str = "HydraCache `get` of the key of a result";
pub(crate) const PREPARED: &str = "prepared `load_id`, entity and collection";
pub(crate) const REFRESHED: &str = "prepared `load_id`, refreshed ahead";

pub(crate) const ALL: [ContestantSpec; 3] = [
    ContestantSpec { name: GET, make: get },
    ContestantSpec { name: PREPARED, make: |name, entries| prepared(name, entries, policy()) },
    ContestantSpec {
        name: REFRESHED,
        make: |name, entries| {
            let (day, minute) = (std::time::Duration::from_secs(86_400), std::time::Duration::from_secs(60));
            let refresh = RefreshPolicy::new().refresh_ahead(minute);
            prepared(name, entries, policy().ttl(day).refresh_policy(refresh))
        },
    },
];

fn policy() -> PreparedQueryPolicy {
    PreparedQueryPolicy::new().entity("user").collection_tag("users")
}

fn results(entries: u64) -> DbCache {
    DbCache::new(HydraCache::local().max_capacity(capacity_for(entries) as u64).build(), "db")
}

fn prepared(name: &'static str, entries: u64, policy: PreparedQueryPolicy) -> Contestant {
    let users = results(entries).prepare::<Record>(policy);
    let call = async move |id: u64| {
        users
            .load_id(id, || async move { Ok::<_, Failure>(load(id)) })
            .await
            .expect("the loader does not fail")
    };
    block_on(async {
        for id in 0..entries {
            call(id).await;
        }
    });
    Contestant::awaited(name, Ids::Stored(entries), Expected::Hit, call)
}

fn get(name: &'static str, entries: u64) -> Contestant {
    let results = results(entries);
    let users = results.prepare::<Record>(policy());
    block_on(async {
        for id in 0..entries {
            let load = || async move { Ok::<_, Failure>(load(id)) };
            users.load_id(id, load).await.expect("the loader does not fail");
        }
    });
    let cache = results.cache().clone();
    let call = async move |id: u64| {
        let mut key = ArrayString::<48>::new();
        key.push_str("db:user:");
        key.push_str(id.format_into(&mut std::fmt::NumBuffer::new()));
        // The cached type is `Option`, because a row may not exist.
        cache.get::<Option<Record>>(&key).await.expect("the type is right").flatten().expect("it is stored")
    };
    Contestant::awaited(name, Ids::Stored(entries), Expected::Hit, call)
}
