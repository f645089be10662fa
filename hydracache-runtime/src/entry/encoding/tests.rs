//! Long lists of numbers.

use std::collections::BTreeSet;
use std::fmt::Debug;

use serde::{Deserialize, Serialize};

use super::*;
use crate::entry::value::{CacheValue, ValueFormat};

/// A codec of a user, which knows nothing of packed numbers.
#[derive(Debug)]
struct Plain;

impl CacheCodec for Plain {
    fn id(&self) -> u8 {
        200
    }

    fn encode(&self, value: &dyn erased_serde::Serialize, out: &mut Vec<u8>) -> Result<(), CodecError> {
        PostcardCodec.encode(value, out)
    }

    fn decode(&self, bytes: &[u8], read: ReadValue<'_>) -> Result<(), CodecError> {
        let mut postcard = postcard::Deserializer::from_bytes(bytes);
        read(&mut <dyn erased_serde::Deserializer<'_>>::erase(&mut postcard)).map_err(CodecError::new)
    }
}

const CODECS: [&dyn CacheCodec; 3] = [&PostcardCodec, &MessagePackCodec, &Plain];

/// Writes a value under the name of `T`, as a deploy that changes a type does.
fn read_as<T: CacheValue>(value: &impl CacheValue, codec: &dyn CacheCodec) -> Option<T> {
    let format = ValueFormat::<T>::encodable().erased;
    let bytes = encode((value, value), format.type_name(), codec, 0).ok()?;
    format.decode(&bytes, codec, 0).ok()?.value().downcast_ref().cloned()
}

fn assert_comes_back<T: CacheValue + PartialEq + Debug>(value: T) {
    for codec in CODECS {
        assert_eq!(read_as::<T>(&value, codec).as_ref(), Some(&value), "{codec:?}");
    }
}

#[test]
fn lists_of_each_kind_and_length_come_back() {
    macro_rules! lists {
        ($length:ident: $($type:ident)*) => {
            ($([$type::MIN, $type::MAX, $type::default()].into_iter().cycle().take($length).collect::<Vec<_>>(),)*)
        };
    }
    for length in [0, 1, numbers::LONG - 1, numbers::LONG, 300] {
        assert_comes_back(lists!(length: u8 u16 u32 u64 usize i8 i16 i32 i64 isize f32 f64));
        assert_comes_back(vec![200_u8; length]);
        assert_comes_back((vec![Some(vec![1_u8; length]); length], (0..length).collect::<BTreeSet<_>>()));
    }
}

#[test]
fn a_list_of_another_kind_is_a_miss_and_so_is_a_change_behind_it() {
    #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
    struct Id(u8);

    let ones = vec![1_u8; 100];
    for codec in CODECS {
        assert_eq!(read_as::<Vec<i8>>(&ones, codec), None);
        assert_eq!(read_as::<Vec<u32>>(&ones, codec), None);
        assert_eq!(read_as::<Vec<Id>>(&ones, codec), None);
        assert_eq!(read_as::<BTreeSet<u8>>(&ones, codec), None);
        assert_eq!(read_as::<Vec<u8>>(&vec![1_u16; 100], codec), None);
        assert_eq!(read_as::<Vec<u8>>(&"a".repeat(100), codec), None);
        assert_eq!(read_as::<(Vec<u8>, i8)>(&(ones.clone(), 1_u8), codec), None);
    }
}

#[test]
fn a_list_that_only_begins_with_a_number_is_compared_whole() {
    #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
    #[serde(untagged)]
    enum Mixed<T> {
        Small(u8),
        Large(T),
    }

    let mixed = ([vec![Mixed::Small(1); 99], vec![Mixed::Large(300_u16)]].concat(), vec![1_u8; 100]);
    assert_eq!(read_as(&mixed, &PostcardCodec).as_ref(), Some(&mixed));
    assert_eq!(read_as::<(Vec<Mixed<u32>>, Vec<u8>)>(&mixed, &PostcardCodec), None);
}

#[test]
fn a_list_of_bytes_is_stored_as_if_it_were_written_byte_by_byte() {
    fn assert_same<T: CacheValue>(value: T) {
        /// The encoder does not know this type, and serde does not show it.
        #[derive(Clone, Serialize, Deserialize)]
        #[serde(transparent)]
        struct Hidden<T>(T);

        let hidden = Hidden(value.clone());
        // Both types can then be read back.
        drop(ValueFormat::encodable().enter(value.clone()));
        drop(ValueFormat::encodable().enter(hidden.clone()));
        assert!(ByteList::of(&value).is_some() && ByteList::of(&hidden).is_none());
        for codec in CODECS {
            let at_once = encode((&value, &value), "list", codec, 0).unwrap();
            assert_eq!(at_once, encode((&hidden, &hidden), "list", codec, 0).unwrap(), "{codec:?}");
        }
    }
    for length in [0, 1, numbers::LONG - 1, numbers::LONG, 1_000] {
        let bytes: Vec<u8> = (0..=u8::MAX).rev().cycle().take(length).collect();
        assert_same(Some(bytes.clone()));
        assert_same(bytes.clone().into_boxed_slice());
        assert_same(bytes);
    }
}

/// Other processes and releases must get the same bytes.
#[test]
fn the_bytes_of_a_long_list_never_change() {
    let bytes: Vec<u8> = (0..=u8::MAX).collect();
    drop(ValueFormat::encodable().enter(bytes.clone()));
    let stored = encode((&bytes, &bytes), "alloc::vec::Vec<u8>", &PostcardCodec, 0).unwrap();
    assert_eq!(hex::encode(&stored[..28]), "4843017f2ffdd4d1952ba03107abd6f8ed7be9e5f3a113204840768a");
}
