//! A field that serde skips, in a value that the cache cannot compare.
#![allow(dead_code, reason = "only their sizes matter")]

use std::collections::HashMap;
use std::fmt;

use hydracache::value::CacheValue;
use hydracache::{CacheOptions, HydraCacheEntity, cached};
use serde::{Deserialize, Serialize};

#[cfg(feature = "sharing")]
use crate::unshared_values::{TIMEOUT, loads_and_refusals, processes};

#[cfg(feature = "sharing")]
async fn is_shared<T: CacheValue>(value: T) -> bool {
    let [here, there] = processes().map(|runtime| runtime.default_cache().clone());
    here.get_or_insert_with("key", CacheOptions::new(), || async { value }).await.unwrap();
    here.drain(TIMEOUT).await.unwrap();
    let is_shared = there.get::<T>("key").await.unwrap().is_some();
    assert_eq!((here.stats().not_shared, here.contains_key("key").await), (u64::from(!is_shared), true));
    is_shared
}

#[cfg(feature = "sharing")]
macro_rules! row {
    ($($fields:tt)*) => {{
        #[derive(Clone, Default, Serialize, Deserialize)]
        struct Row { $($fields)* }
        Row::default()
    }};
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn the_manual_api_keeps_such_a_value_in_its_process() {
    #[derive(Clone, Serialize, Deserialize)]
    struct Pair<T>(T, #[serde(skip)] u64);

    let nested = Some(vec![HashMap::from([(1, Box::new(row!(id: i64, #[serde(skip)] banned: bool)))])]);
    assert!(!is_shared(nested).await);
    assert!(!is_shared(Ok::<_, ()>(Pair(1_u64, 2))).await);
    assert!(!is_shared(row!(id: i64, #[serde(skip_serializing, default)] hash: String)).await);
    let beside_omitted = row! {
        #[serde(skip_serializing_if = "Option::is_none")] note: Option<String>,
        #[serde(skip_serializing_if = "Vec::is_empty", default)] roles: Vec<u8>,
        #[serde(skip)] hash: String,
    };
    assert!(!is_shared(beside_omitted).await);
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn a_type_that_loses_nothing_is_shared() {
    let plain = row! {
        a: u8, b: u64, c: [u8; 3], d: std::time::Duration, e: std::ops::Range<u32>, f: Vec<u32>,
        #[serde(skip)] kind: std::marker::PhantomData<String>,
    };
    assert!(is_shared((plain, std::time::SystemTime::now(), 1..=2)).await);
    let with_attributes = row! {
        #[serde(alias = "data")] json: serde_json::Value,
        #[serde(skip_serializing_if = "Option::is_none")] note: Option<String>,
        #[serde(skip_serializing_if = "String::is_empty", default)] title: String,
    };
    let mut with_note = with_attributes.clone();
    with_note.note = Some("a".into());
    assert!(is_shared(vec![with_note, with_attributes]).await);
    assert!(is_shared(row!(id: u8, #[serde(flatten)] more: HashMap<String, u8>)).await);
    assert!(is_shared(row!(id: u8, #[serde(skip_deserializing)] empty: String)).await);
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn the_derive_sees_a_field_in_the_padding_and_beside_flatten() {
    #[derive(Clone, Default, Serialize, Deserialize, HydraCacheEntity)]
    #[hydracache(entity = "padded")]
    struct Padded(#[hydracache(id)] i32, String, #[serde(skip)] bool);

    #[derive(Clone, Default, Serialize, Deserialize, HydraCacheEntity)]
    #[hydracache(entity = "flat", id = u8)]
    struct Flat {
        #[serde(flatten)]
        more: HashMap<String, u8>,
        #[serde(default, skip)]
        hash: String,
    }
    assert!(!is_shared(vec![Padded::default()]).await && !is_shared(Flat::default()).await);
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn the_reader_refuses_the_value_of_a_put_that_could_not_read_it_back() {
    let [here, there] = processes().map(|runtime| runtime.default_cache().clone());
    let mut row = Some(row!(id: u64, #[serde(skip)] hash: String));
    here.put("key", row.unwrap(), CacheOptions::new()).await.unwrap();
    here.drain(TIMEOUT).await.unwrap();
    row = there.get("key").await.unwrap();
    assert_eq!((row.is_some(), there.stats().decode_failures), (false, 1));
}

#[derive(Clone, Serialize, Deserialize)]
struct Login<const MASKS: bool> {
    id: u64,
    #[serde(skip)]
    hash: String,
}

impl<const MASKS: bool> fmt::Debug for Login<MASKS> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = f.debug_struct("Login");
        text.field("id", &self.id);
        if MASKS { text.field("hash", &"***").finish() } else { text.finish_non_exhaustive() }
    }
}

#[cached]
fn login<const MASKS: bool>() -> Login<MASKS> {
    Login { id: 0, hash: "secret".into() }
}

#[cfg(feature = "sharing")]
#[test]
fn a_debug_that_masks_or_omits_the_field_proves_nothing() {
    assert_eq!(loads_and_refusals(|| login::<true>().hash == "secret"), [(1, 1); 2]);
    assert_eq!(loads_and_refusals(|| login::<false>().hash == "secret"), [(1, 1); 2]);
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn the_user_can_share_it_anyway() {
    #[derive(Clone, Default, Serialize, Deserialize)]
    struct Memo(u64, #[serde(skip)] std::sync::OnceLock<String>);

    assert!(!is_shared(vec![Memo::default()]).await);
    hydracache::value::share_anyway::<Memo>();
    assert!(is_shared(vec![Memo::default()]).await);
}

/// The flag fits into the padding, so the size of the struct does not show it.
#[derive(Clone, Serialize, Deserialize)]
struct Member<const ID: u8> {
    id: i32,
    name: String,
    #[serde(skip)]
    suspended: bool,
}

#[cached]
fn members() -> Vec<Member<1>> {
    vec![Member { id: 7, name: "Ada".into(), suspended: true }]
}

#[cfg(feature = "sharing")]
#[cached(tier_only)]
fn large_member() -> Member<2> {
    Member { id: 7, name: "Ada".into(), suspended: true }
}

#[cfg(feature = "sharing")]
#[test]
fn the_value_of_a_function_needs_a_trait_for_the_comparison_or_the_word_of_the_user() {
    assert_eq!(loads_and_refusals(|| members()[0].suspended), [(1, 1); 2]);
    assert_eq!(loads_and_refusals(|| large_member().suspended), [(1, 1); 2]);
    hydracache::value::share_anyway::<Member<1>>();
    assert_eq!(loads_and_refusals(|| members()[0].id == 7), [(1, 0), (0, 0)]);
}
