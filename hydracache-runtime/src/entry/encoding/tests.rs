//! Long lists of numbers.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use serde::ser::SerializeSeq as _;
use serde::{Deserialize, Serialize, Serializer};

use super::*;
use crate::entry::type_info;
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
    let bytes = encode(type_info::serializable(value), format.type_name(), codec, 0).ok()?;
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

/// A list whose `Serialize` passes its elements on one by one, so that they are not packed.
#[derive(Clone, Deserialize)]
#[serde(transparent)]
struct OneByOne<T>(Vec<T>);

impl<T: Serialize> Serialize for OneByOne<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut list = serializer.serialize_seq(Some(self.0.len()))?;
        self.0.iter().try_for_each(|element| list.serialize_element(element))?;
        list.end()
    }
}

fn assert_stored_alike<A: CacheValue, B: CacheValue>(packed: A, one_by_one: B) {
    // Both types can then be read back.
    drop(ValueFormat::encodable().enter(packed.clone()));
    drop(ValueFormat::encodable().enter(one_by_one.clone()));
    for codec in CODECS {
        let stored = |value| encode(value, "list", codec, 0).unwrap();
        assert_eq!(
            stored(type_info::serializable(&packed)),
            stored(type_info::serializable(&one_by_one)),
            "{codec:?}"
        );
    }
}

const LENGTHS: [usize; 5] = [0, 1, numbers::LONG - 1, numbers::LONG, 1_000];

#[test]
fn a_list_of_bytes_is_stored_as_if_it_were_written_byte_by_byte() {
    for length in LENGTHS {
        let bytes: Vec<u8> = (0..=u8::MAX).rev().cycle().take(length).collect();
        assert_stored_alike(Some(bytes.clone()), Some(OneByOne(bytes.clone())));
        assert_stored_alike(bytes.clone().into_boxed_slice(), OneByOne(bytes.clone()));
        assert_stored_alike(bytes.clone(), OneByOne(bytes));
    }
}

#[derive(Clone, Serialize, Deserialize)]
enum Around<L> {
    Fields { before: (), list: L, after: () },
    Map(BTreeMap<u8, Option<L>>),
    Rows(u8, Vec<L>),
}

fn everywhere<L: Clone>(list: L) -> [Around<L>; 3] {
    [
        Around::Fields { before: (), list: list.clone(), after: () },
        Around::Map([(1, Some(list.clone())), (2, None)].into()),
        Around::Rows(1, vec![list; 2]),
    ]
}

#[test]
fn numbers_inside_a_value_are_stored_as_if_they_were_written_one_by_one() {
    macro_rules! lists {
        ($length:ident: $($type:ident)*) => {$(
            let list: Vec<_> = [$type::MIN, $type::MAX, $type::default()].into_iter().cycle().take($length).collect();
            assert_stored_alike(everywhere(list.clone()), everywhere(OneByOne(list)));
        )*};
    }
    for length in LENGTHS {
        lists!(length: u8 u16 u32 u64 usize i8 i16 i32 i64 isize f32 f64);
    }
}

#[test]
fn a_long_list_inside_a_value_is_taken_at_once() {
    let value = everywhere(vec![7_u8; numbers::LONG]);
    let taken = Cell::new(0);
    let take = |list: numbers::Packed<'_>| taken.set(taken.get() + list.bytes.len());
    let rest = postcard::to_vec(&*type_info::serializable(&value).packed(&take)).unwrap();
    assert_eq!(taken.get(), 4 * numbers::LONG);
    assert!(!rest.contains(&7), "{rest:?}");
}

/// Other processes and releases must get the same bytes.
#[test]
fn the_bytes_of_a_long_list_never_change() {
    let bytes: Vec<u8> = (0..=u8::MAX).collect();
    drop(ValueFormat::encodable().enter(bytes.clone()));
    let stored = encode(type_info::serializable(&bytes), "alloc::vec::Vec<u8>", &PostcardCodec, 0).unwrap();
    assert_eq!(hex::encode(&stored[..28]), "4843017f2ffdd4d1952ba03107abd6f8ed7be9e5f3a113204840768a");
}
