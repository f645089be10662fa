//! Types whose `Deserialize` is written by hand get what their visitors expect, from each codec.

use std::fmt::{self, Debug};
use std::marker::PhantomData;

use hydracache_runtime::{CacheCodec, CacheValue, HydraCache, MessagePackCodec, PostcardCodec};
use serde::de::{DeserializeOwned, Error, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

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
