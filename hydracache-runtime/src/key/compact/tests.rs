//! Equal compact keys mean equal string keys.

use std::cell::Cell;
use std::collections::{BTreeSet, HashMap, HashSet, VecDeque};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

use crate::key::{KeyBuf, KeySegment, SegmentWriter};

/// A segment of several values, whose number and types may differ from key to key.
struct Segment(Vec<Value>);

/// Writes a value.
type Value = fn(&mut SegmentWriter<'_>);

impl KeySegment for Segment {
    fn write_segment(&self, out: &mut SegmentWriter<'_>) {
        self.0.iter().for_each(|write| write(out));
    }
}

/// What decides whether two keys are equal.
fn compact(key: &KeyBuf) -> (u64, Vec<u64>) {
    let key = key.compact();
    assert!(key.parts().is_complete());
    (key.head().kinds, key.words.to_vec())
}

#[test]
fn keys_with_the_same_compact_form_have_the_same_text() {
    let values: [Value; 24] = [
        |out| 0_u64.write_segment(out),
        |out| 0_i8.write_segment(out),
        |out| (-1_i64).write_segment(out),
        |out| u64::MAX.write_segment(out),
        // The bytes of this number are a string.
        |out| u64::from_le_bytes(*b"00000000").write_segment(out),
        |out| u128::MAX.write_segment(out),
        |out| (-1_i128).write_segment(out),
        |out| true.write_segment(out),
        |out| '0'.write_segment(out),
        |out| "".write_segment(out),
        |out| "0".write_segment(out),
        |out| "00000000".write_segment(out),
        |out| "%-".write_segment(out),
        |out| "true".write_segment(out),
        |out| None::<u64>.write_segment(out),
        |out| Some("%-").write_segment(out),
        |out| Vec::<u64>::new().write_segment(out),
        |out| Ipv4Addr::UNSPECIFIED.write_segment(out),
        |out| SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 0).write_segment(out),
        |out| Duration::ZERO.write_segment(out),
        // These have the same bits.
        |out| 0x80_u64.write_segment(out),
        |out| f32::from_bits(0x80).write_segment(out),
        |out| f64::from_bits(0x80).write_segment(out),
        |out| c"\x80".write_segment(out),
    ];
    let one_value = values.iter().map(|&value| vec![value]);
    let two_values = values.iter().flat_map(|&one| values.iter().map(move |&other| vec![one, other]));
    let segments: Vec<_> =
        std::iter::once(Vec::new()).chain(one_value).chain(two_values).map(Segment).collect();
    let mut texts = HashMap::new();
    for first in &segments {
        for second in &segments {
            let mut key = KeyBuf::with_compact();
            key.push_segment(first);
            key.push_raw(":");
            key.push_segment(second);
            let text = texts.entry(compact(&key)).or_insert_with(|| key.as_str().to_owned());
            assert_eq!(text, key.as_str());
        }
    }
    assert!(texts.len() > 50_000, "{} compact keys", texts.len());
}

#[test]
fn keys_with_several_words_of_kinds_differ() {
    // The number looks like the kinds of eight times `true`.
    let values: [Value; 2] =
        [|out| true.write_segment(out), |out| u64::from_le_bytes([5; 8]).write_segment(out)];
    let mut seen = HashSet::new();
    for length in 0..=15 {
        for choices in 0..1_usize << length {
            let mut key = KeyBuf::only_compact();
            key.push_segment(&Segment((0..length).map(|at| values[choices >> at & 1]).collect()));
            assert!(seen.insert(compact(&key)), "{length} values: {choices:b}");
        }
    }
}

#[test]
fn sets_have_the_same_compact_form_with_and_without_text() {
    for length in 0..=9 {
        let choices = [None, Some(true), Some(false)];
        let set: HashSet<_> = (0..length).map(|at| (choices[at / 3], choices[at % 3])).collect();
        let [one, other] = [KeyBuf::only_compact(), KeyBuf::with_compact()].map(|mut key| {
            key.push_segment(&set);
            compact(&key)
        });
        assert_eq!(one, other, "{length}");
    }
}

#[test]
fn a_long_key_differs_from_its_begin() {
    let (short, long): (Value, Value) =
        (|out| "a".write_segment(out), |out| "b".repeat(99).write_segment(out));
    let [begin, whole] = [vec![short], vec![short, long]].map(|values| {
        let mut key = KeyBuf::only_compact();
        key.push_segment(&Segment(values));
        key.compact().head()
    });
    assert!(!begin.is(&whole));
}

#[test]
fn both_ways_to_write_a_text_agree() {
    for length in 8..=24 {
        let (text, mut key) = (&"abcdefghijklmnopqrstuvwxyz"[..length], super::CompactKey::default());
        key.push_text(text);
        assert!(super::KeyHead::parts_of_text(text).is_some_and(|parts| parts.head.is(&key.head())));
    }
}

#[test]
fn texts_of_each_length_differ_wherever_they_begin() {
    let text = "0123456789".repeat(10);
    let mut seen = HashSet::new();
    for numbers_before in 0..12 {
        for length in 0..=text.len() {
            let mut key = KeyBuf::only_compact();
            (0..numbers_before).for_each(|_| key.push_segment(&0_u8));
            key.push_segment(&text[..length]);
            assert_eq!(key.as_str(), "", "only the compact form was asked for");
            assert!(seen.insert(compact(&key)), "{length} bytes after {numbers_before} numbers");
        }
    }
}

#[test]
fn a_folded_key_depends_on_each_value_and_on_their_number() {
    let mut seen = HashSet::new();
    for length in 0..70 {
        for changed in 0..=length {
            let numbers: VecDeque<_> = (0..length).map(|at| u64::from(at == changed)).collect();
            assert!(seen.insert(both_forms(&numbers).0), "{changed} of {length}");
            let words: Vec<_> = numbers.iter().map(|number| format!("{number:020}")).collect();
            assert!(length == 0 || seen.insert(both_forms(words).0), "{changed} of {length}");
        }
    }
}

#[test]
fn long_lists_with_the_same_compact_form_have_the_same_text() {
    // The last three are too large for the fingerprint of their list.
    let values: [Value; 9] = [
        |_| {},
        |out| 0_u64.write_segment(out),
        |out| 1_u64.write_segment(out),
        |out| (0_u64, 0_u64).write_segment(out),
        |out| 0_f64.write_segment(out),
        |out| "0".repeat(88).write_segment(out),
        |out| "0".repeat(89).write_segment(out),
        |out| [0_u128; 6].write_segment(out),
        |out| [0_f64; 9].write_segment(out),
    ];
    let mut texts = HashMap::new();
    // The longer lists fill several chunks of a fingerprint.
    for length in [8, 9, 10, 43, 44, 100] {
        for (usual, other) in values.iter().flat_map(|one| values.iter().map(move |other| (one, other))) {
            for changed in 0..length {
                let element = |at| Segment(vec![if at == changed { *other } else { *usual }]);
                let (compact, text) = both_forms((0..length).map(element).collect::<Vec<_>>());
                assert_eq!(*texts.entry(compact).or_insert_with(|| text.clone()), text);
            }
        }
    }
    assert!(texts.len() > 14_000, "{} compact keys", texts.len());
}

#[test]
fn each_level_of_a_tree_is_written_a_few_times() {
    struct Tree<'a>(&'a Cell<usize>, Vec<Self>);

    impl KeySegment for Tree<'_> {
        fn write_segment(&self, out: &mut SegmentWriter<'_>) {
            self.0.update(|writes| writes + 1);
            self.1.write_segment(out);
        }
    }

    let writes = Cell::new(0);
    let leaf = || Tree(&writes, Vec::new());
    let level = |below, _| {
        Tree(&writes, std::iter::once(below).chain(std::iter::repeat_with(leaf).take(9)).collect())
    };
    KeyBuf::with_compact().push_segment(&(0..16).fold(leaf(), level));
    assert!(writes.get() <= 3 * 161, "{writes:?}");
}

#[test]
fn equal_hash_sets_have_one_compact_form() {
    let forms: HashSet<_> = (0..20).map(|_| both_forms((0..30_u64).collect::<HashSet<_>>())).collect();
    assert_eq!(forms.len(), 1);
}

#[test]
fn a_set_differs_from_the_list_of_its_members() {
    let (of_set, sorted) = both_forms(BTreeSet::from(["aa", "b"]));
    let (of_list, in_order) = both_forms(["aa", "b"]);
    assert!(sorted != in_order && of_set != of_list);
}

#[cfg(feature = "uuid")]
#[test]
fn many_uuids_have_the_text_of_any_other_list() {
    let ids: Vec<_> = (0..100).map(uuid::Uuid::from_u128).collect();
    let (compact, text) = both_forms(&ids);
    assert_eq!(text, both_forms(VecDeque::from(ids.clone())).1);
    assert_ne!(compact, both_forms(&ids[1..]).0);
}

#[test]
fn the_compact_form_is_the_same_with_and_without_text() {
    let (mut one, mut other) = (KeyBuf::only_compact(), KeyBuf::with_compact());
    for key in [&mut one, &mut other] {
        key.push_raw("user:");
        key.push_segment(&(7_u64, "a text of more than 24 bytes", -3_i8));
    }
    assert_eq!(compact(&one), compact(&other));
    assert_eq!(one.compact().hash(), other.compact().hash());
    assert_eq!(other.as_str(), "user:7%,a text of more than 24 bytes%,-3");
}

/// The compact form and the text of a value.
fn both_forms(value: impl KeySegment) -> ((u64, Vec<u64>), String) {
    let (mut one, mut other) = (KeyBuf::only_compact(), KeyBuf::with_compact());
    one.push_segment(&value);
    other.push_segment(&value);
    assert_eq!((compact(&one), one.as_str()), (compact(&other), ""));
    (compact(&one), other.as_str().to_owned())
}

#[test]
fn long_values_with_the_same_compact_form_have_the_same_text() {
    let mut texts = HashMap::new();
    for length in (7..20).chain(62..68).chain(897..900) {
        for changed in (0..=length).rev().take(70).chain([0]) {
            let bytes: Vec<_> = (0..length).map(|at| u8::from(at == changed)).collect();
            let signed: Vec<_> = bytes.iter().map(|&byte| -i64::from(byte)).collect();
            let unsigned: Vec<_> = signed.iter().copied().map(i64::cast_unsigned).collect();
            let text = str::from_utf8(&bytes).unwrap();
            for (compact, text) in
                [both_forms(text), both_forms(&bytes), both_forms(signed), both_forms(unsigned)]
            {
                assert_eq!(*texts.entry(compact).or_insert_with(|| text.clone()), text);
            }
        }
    }
}

#[test]
fn a_list_with_a_fingerprint_has_the_text_of_any_other_list() {
    let (numbers, mut key) = ([i64::MIN, -1, 0, i64::MAX].repeat(50), KeyBuf::new());
    key.push_segment(&VecDeque::from(numbers.clone()));
    assert_eq!(both_forms(numbers).1, key.as_str());
}

#[test]
fn a_writer_shows_no_fingerprint() {
    let shown = |letter: &str| {
        let mut key = KeyBuf::only_compact();
        key.push_segment(&letter.repeat(1_000));
        format!("{:?}", SegmentWriter::stack(&mut key))
    };
    assert_eq!(shown("a"), shown("b"));
}
