//! Types whose `Deserialize` is written by hand get what their visitors expect, from each codec.

use std::fmt::{self, Debug};
use std::marker::PhantomData;

use futures_util::FutureExt;
use hydracache_runtime::{CacheCodec, CacheValue, HydraCache, MessagePackCodec, PostcardCodec};
use serde::de::{DeserializeOwned, Error, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::support::plain;

async fn assert_comes_back<T: CacheValue + PartialEq + Debug>(value: T) {
    async fn through<T: CacheValue>(codec: impl CacheCodec + Copy, value: T) -> Option<T> {
        let [writer, reader] = [(); 2].map(|()| HydraCache::local().codec(codec).build());
        writer.typed::<T>("values").put("key", value, plain()).await.unwrap();
        let bytes = writer.get_encoded("values:key").await.unwrap().unwrap();
        reader.put_encoded("key", bytes, plain()).await.unwrap();
        reader.get("key").await.unwrap()
    }
    assert_eq!(through(PostcardCodec, value.clone()).await.as_ref(), Some(&value));
    assert_eq!(through(MessagePackCodec, value.clone()).await.as_ref(), Some(&value));
}

/// A struct whose visitor reads the name of its field as an `N`.
#[derive(Debug, Clone, PartialEq, Serialize)]
struct Point<N> {
    x: u8,
    #[serde(skip)]
    name: PhantomData<N>,
}

impl<'de, N: DeserializeOwned + Debug> Deserialize<'de> for Point<N> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_struct("Point", &["x"], Self { x: 0, name: PhantomData })
    }
}

impl<'de, N: DeserializeOwned + Debug> Visitor<'de> for Point<N> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a point")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut fields: A) -> Result<Self, A::Error> {
        Ok(Self { x: fields.next_element()?.ok_or_else(|| Error::missing_field("x"))?, ..self })
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Self, A::Error> {
        let (name, x) = fields.next_entry::<N, u8>()?.ok_or_else(|| Error::missing_field("x"))?;
        assert!(format!("{name:?}").to_lowercase().contains('x'), "{name:?}");
        assert!(fields.next_key::<N>()?.is_none());
        Ok(Self { x, ..self })
    }
}

#[tokio::test]
async fn the_name_of_a_field_may_be_a_string_an_enum_or_a_newtype() {
    #[derive(Debug, Clone, PartialEq, Deserialize)]
    #[serde(rename_all = "lowercase")]
    enum Field {
        X,
    }
    #[derive(Debug, Clone, PartialEq, Deserialize)]
    struct Name(String);

    assert_comes_back(Point::<String> { x: 7, name: PhantomData }).await;
    assert_comes_back(Point::<Field> { x: 7, name: PhantomData }).await;
    assert_comes_back(Point::<Name> { x: 7, name: PhantomData }).await;
}

/// Written as a map with one key, and read as a struct.
#[derive(Debug, Clone, PartialEq)]
struct Labelled<K>(Option<K>);

impl<K: Serialize> Serialize for Labelled<K> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|key| (key, 7_u8)))
    }
}

impl<'de, K: DeserializeOwned> Deserialize<'de> for Labelled<K> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_struct("Labelled", &["label"], Self(None))
    }
}

impl<'de, K: DeserializeOwned> Visitor<'de> for Labelled<K> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a map")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Self, A::Error> {
        Ok(Self(fields.next_entry::<K, u8>()?.map(|(key, _)| key)))
    }
}

#[tokio::test]
async fn the_key_of_a_struct_may_have_any_type() {
    assert_comes_back(Labelled(Some(-1_i8))).await;
    assert_comes_back(Labelled(Some(true))).await;
    assert_comes_back(Labelled(Some((1_u8, 'x')))).await;
    assert_comes_back(Labelled(Some(Some("x".to_owned())))).await;
    assert_comes_back(Labelled(Some(std::ffi::CString::new([0xff, 1]).unwrap()))).await;
}

#[tokio::test]
async fn the_deepest_value_is_read_on_a_thread_with_little_stack_left() {
    #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
    enum Expr {
        Number(i64),
        Sum { note: Option<String>, left: Box<Expr> },
    }
    let deepest = (0..254).fold(Expr::Number(1), |left, _| Expr::Sum { note: None, left: left.into() });
    let [writer, reader] = [(); 2].map(|()| HydraCache::local().build());
    writer.typed::<Expr>("values").put("key", deepest.clone(), plain()).await.unwrap();
    let bytes = writer.get_encoded("values:key").await.unwrap().unwrap();
    reader.put_encoded("key", bytes, plain()).await.unwrap();

    let thread = std::thread::Builder::new().stack_size(768 << 10);
    let read =
        thread.spawn(move || reader.get::<Expr>("key").now_or_never().unwrap()).unwrap().join().unwrap();
    assert_eq!(read.unwrap(), Some(deepest));
}

#[tokio::test]
async fn a_visitor_gets_the_width_of_a_number_and_a_borrowed_text() {
    #[derive(Debug, Clone, PartialEq, Serialize)]
    struct Wide(u32);
    #[derive(Debug, Clone, PartialEq, Serialize)]
    struct Text(String);

    impl<'de> Deserialize<'de> for Wide {
        fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
            deserializer.deserialize_u32(Self(0))
        }
    }

    impl Visitor<'_> for Wide {
        type Value = Self;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("32 bits")
        }

        fn visit_u32<E: Error>(self, number: u32) -> Result<Self, E> {
            Ok(Self(number))
        }
    }

    impl<'de> Deserialize<'de> for Text {
        fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
            <&str>::deserialize(deserializer).map(|text| Self(text.to_owned()))
        }
    }

    assert_comes_back(Wide(u32::MAX)).await;
    assert_comes_back(Text("Ada".to_owned())).await;
}

#[tokio::test]
async fn a_struct_reads_its_fields_by_name_in_all_forms_of_serde() {
    #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "kind")]
    enum Event {
        Moved { to: u8 },
    }
    #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "kind", content = "with")]
    enum Reply {
        Sent(Event),
    }
    #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Row {
        #[serde(rename = "größe", default, skip_serializing_if = "Option::is_none")]
        size: Option<u8>,
        reply: Reply,
    }

    for size in [None, Some(3)] {
        assert_comes_back(Row { size, reply: Reply::Sent(Event::Moved { to: 2 }) }).await;
    }
}
