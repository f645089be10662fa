//! Different arguments give different keys, whatever the template is.

use std::collections::HashMap;
use std::ffi::CString;

use proptest::prelude::*;
use proptest::sample::select;

use super::*;
use crate::key::percent::with_plain_separators;
use crate::key::{CacheKeyBuilder, IgnoreCase, KeptKey, STORED_KEY_BYTES, SegmentWriter};

/// The characters of escapes, marks and numbers, and some of two to four bytes.
const CHARACTERS: &[char] = &[
    '-', '+', ',', '%', ':', '.', '/', ' ', '(', ')', '0', '1', '2', '3', '5', 'A', 'D', 'a', 'z', 'é', '→',
    '🦀',
];

/// An argument of any type.
#[derive(Debug, Clone, PartialEq)]
enum Value {
    Text(String),
    Integer(i64),
    Float(f64),
    Optional(Option<String>),
    Pair(String, String),
    List(Vec<String>),
    Bytes(CString),
    /// A text in a time zone.
    Zoned(String, i32),
}

impl KeySegment for Value {
    fn write_segment(&self, out: &mut SegmentWriter<'_>) {
        match self {
            Self::Text(text) => text.write_segment(out),
            Self::Integer(number) => number.write_segment(out),
            Self::Float(number) => number.write_segment(out),
            Self::Optional(text) => text.write_segment(out),
            Self::Pair(one, other) => (one, other).write_segment(out),
            Self::List(texts) => texts.write_segment(out),
            Self::Bytes(bytes) => bytes.write_segment(out),
            Self::Zoned(text, seconds) => {
                text.write_segment(out);
                out.already_escaped(&zones::mark(seconds));
            }
        }
    }
}

/// Values of one type. Their texts consist of `pieces`, so that they resemble the template.
fn values_of_one_type(pieces: Vec<String>) -> impl Strategy<Value = Vec<Value>> {
    let text = prop::collection::vec(select(pieces), 0..3).prop_map(|pieces| pieces.concat()).boxed();
    let bytes = |(text, byte): (String, Option<u8>)| {
        Value::Bytes(CString::new(text.bytes().chain(byte).collect::<Vec<_>>()).unwrap())
    };
    let types = [
        text.clone().prop_map(Value::Text).boxed(),
        select(&[-11, -1, 0, 1, 10, 11, 100, 101, 111][..]).prop_map(Value::Integer).boxed(),
        select(&[-1.5, 0.5, 1.0, 1.1, 1.5, 5.0, 5.5][..]).prop_map(Value::Float).boxed(),
        prop::option::of(text.clone()).prop_map(Value::Optional).boxed(),
        (text.clone(), text.clone()).prop_map(|(one, other)| Value::Pair(one, other)).boxed(),
        prop::collection::vec(text.clone(), 0..3).prop_map(Value::List).boxed(),
        (text.clone(), select(&[None, Some(0xC3), Some(0xA9)][..])).prop_map(bytes).boxed(),
        (text, -1..=1).prop_map(|(text, seconds)| Value::Zoned(text, seconds)).boxed(),
    ];
    select(types.to_vec()).prop_flat_map(|value| prop::collection::vec(value, 10))
}

/// The texts between the placeholders of a template, and values for each placeholder.
fn templates_and_values() -> impl Strategy<Value = (Vec<String>, Vec<Vec<Value>>)> {
    let separator = prop_oneof![
        2 => prop::collection::vec(select(CHARACTERS), 0..3).prop_map(String::from_iter),
        // These begin like an escape, and would be rare otherwise.
        1 => select(&["%", "%2", "%25"][..]).prop_map(String::from),
    ];
    (prop::collection::vec(separator, 1..=2), select(CHARACTERS)).prop_flat_map(|(separators, other)| {
        let mut pieces = separators.clone();
        pieces.extend(separators.concat().chars().chain([other]).map(String::from));
        pieces.extend(["%", "25", "%2D"].map(String::from));
        let values = prop::collection::vec(values_of_one_type(pieces), separators.len() + 1);
        (Just(separators), values)
    })
}

/// Each way to choose one value for each placeholder.
fn calls(values: &[Vec<Value>]) -> Vec<Vec<&Value>> {
    let mut calls = vec![Vec::new()];
    for choices in values {
        calls = calls
            .iter()
            .flat_map(|call| choices.iter().map(move |value| [call, &[value][..]].concat()))
            .collect();
    }
    calls
}

/// Writes a key as generated code does.
fn written(mut key: KeyBuf, separators: &[String], arguments: &[&Value]) -> KeyBuf {
    for (at, &argument) in arguments.iter().enumerate() {
        match separators.get(at) {
            Some(separator) if !separator.contains(':') => key.push_separated(argument, separator),
            separator => {
                key.push_segment(argument);
                key.push_raw(separator.map_or("", String::as_str));
            }
        }
    }
    key
}

/// The key of `"{one}<separator>{other}"`.
fn key_of(one: impl KeySegment, separator: &str, other: impl KeySegment) -> KeyBuf {
    let mut key = KeyBuf::with_compact();
    key.push_separated(&one, separator);
    key.push_segment(&other);
    key
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, max_shrink_iters: 200, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn different_arguments_give_different_keys((separators, values) in templates_and_values()) {
        let mut by_text = HashMap::new();
        let mut by_hash: HashMap<u64, Vec<_>> = HashMap::new();
        for call in calls(&values) {
            let key = written(KeyBuf::with_compact(), &separators, &call);
            let earlier = by_text.entry(key.as_str().to_owned()).or_insert_with(|| call.clone());
            prop_assert_eq!(&*earlier, &call, "both have the key `{}`", key.as_str());

            let without_text = written(KeyBuf::only_compact(), &separators, &call);
            let compact = without_text.compact().parts();
            let Some(kept) = key.compact().parts().kept() else { continue };
            prop_assert!(kept.is(compact), "the compact form of `{}` depends on its text", key.as_str());
            let similar = by_hash.entry(compact.hash).or_default();
            match similar.iter().find(|(other, _): &&(KeptKey, _)| other.is(compact)) {
                Some((_, earlier)) => prop_assert_eq!(earlier, &call, "both have one compact form"),
                None => similar.push((kept, call)),
            }
        }
    }

    #[test]
    fn only_the_first_character_of_the_separator_changes_a_value(
        first in select(CHARACTERS).prop_filter("it is escaped", |first| !['%', ':'].contains(first)),
        characters in prop::collection::vec(select(CHARACTERS), 0..6),
    ) {
        let value = String::from_iter(&characters);
        let segment = CacheKeyBuilder::new().segment(&value).build_string();
        let unchanged = format!("{segment}{first}_{segment}");
        let key = key_of(&value, &format!("{first}_"), &value);
        prop_assert_eq!(key.as_str() == unchanged, !characters.contains(&first));
        prop_assert_eq!(with_plain_separators(key.as_str()), unchanged);
    }
}

/// Other processes and releases must get the same strings.
#[test]
fn the_form_never_changes() {
    assert_eq!(key_of("north-east", "-", "x-y").as_str(), "north%2Deast-x-y");
    assert_eq!(key_of(-1, "-", -2).as_str(), "%2D1--2");
    assert_eq!(key_of(1.5, ".", 5).as_str(), "1%2E5.5");
    assert_eq!(key_of(10, "0", 1).as_str(), "1%3001");
    assert_eq!(key_of("a→b", "→", "c").as_str(), "a%E2%86%92b→c");
    assert_eq!(key_of(1, "", 11).as_str(), "1:11");
    assert_eq!(key_of(1, "%20", 11).as_str(), "1%20:11");
}

#[test]
fn escapes_and_marks_that_contain_the_separator_stay() {
    assert_eq!(key_of("3:", "3", 1).as_str(), "%33%3A31");
    assert_eq!(key_of(None::<u8>, "-", 1).as_str(), "%--1");
    assert_eq!(key_of(["a,b"], ",", 1).as_str(), "%+a%2Cb%,%-,1");
    assert_eq!(key_of(IgnoreCase(c"\xff"), "f", 1).as_str(), "%fff1");
    let zoned = key_of(Value::Zoned("1-2:3".to_owned(), -60), "-", 1);
    assert_eq!(zoned.as_str(), "1%2D2%3A3%zone(-60)-1");
    assert_eq!(zoned.to_key_in_utc().as_str(), "1%2D2%3A3-1");
}

#[test]
fn a_value_is_escaped_on_the_stack_and_on_the_heap() {
    for length in [STORED_KEY_BYTES / 4, STORED_KEY_BYTES / 2, STORED_KEY_BYTES * 2] {
        let mut key = KeyBuf::with_compact();
        key.push_raw("a-b:");
        key.push_separated(&"-".repeat(length), "-");
        assert_eq!(key.as_str(), format!("a-b:{}-", "%2D".repeat(length)));
    }
}

#[test]
fn case_variants_share_a_tag_if_only_one_contains_the_separator() {
    for (one, separator, other) in [("bob ", " ", "Bob"), ("rene", "e", "René"), ("rené", "é", "RENE")] {
        let [one, other] = [one, other].map(|name| key_of(IgnoreCase(name), separator, 1));
        assert_ne!(one.as_str(), other.as_str());
        assert_eq!(one.tag_of_case_variants().unwrap(), other.tag_of_case_variants().unwrap());
    }
}
