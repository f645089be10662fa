//! What goes into a key, and what is stored.

use std::cell::Cell;
use std::hash::Hash;
use std::panic::catch_unwind;
use std::rc::Rc;

use hydracache_memoize::memoize;

#[test]
fn only_a_miss_clones_an_argument() {
    thread_local!(static CLONES: Cell<u32> = const { Cell::new(0) });
    #[derive(PartialEq, Eq, Hash)]
    struct Counted(u8);
    impl Clone for Counted {
        fn clone(&self) -> Self {
            CLONES.set(CLONES.get() + 1);
            Self(self.0)
        }
    }
    #[memoize(audit = false)]
    fn sum(borrowed: &Counted, owned: Counted, nested: Option<&[&Counted; 1]>) -> u8 {
        borrowed.0 + owned.0 + nested.map_or(0, |[only]| only.0)
    }
    for _ in 0..3 {
        assert_eq!(sum(&Counted(1), Counted(2), Some(&[&Counted(3)])), 6);
    }
    assert_eq!(CLONES.get(), 3);
}

#[test]
fn a_static_reference_needs_no_clone() {
    #[derive(PartialEq, Eq, Hash)]
    struct Language(&'static str);
    #[memoize]
    fn name(language: &'static Language) -> &'static str {
        language.0
    }
    assert_eq!([&Language("no"), &Language("de"), &Language("no")].map(name), ["no", "de", "no"]);
    assert_eq!(name::stats().loads, 2);
}

#[test]
fn skipped_and_unnamed_arguments_need_no_traits() {
    #[memoize(skip(runs), audit = false)]
    fn double(n: u8, runs: &Cell<u8>, _: Rc<u8>) -> u8 {
        runs.set(runs.get() + 1);
        2 * n
    }
    let runs = Cell::new(0);
    assert_eq!([double(1, &runs, 1.into()), double(1, &runs, 2.into())], [2, 2]);
    assert_eq!(runs.get(), 1);
}

#[test]
fn a_key_may_use_fields_calls_and_format() {
    struct Token<'a> {
        text: &'a str,
        size: f32,
    }
    #[memoize(key = (token.text, &token.size, unit.as_ref(), format!("{indent}")))]
    fn label(token: &Token<'_>, unit: impl AsRef<str>, indent: usize) -> String {
        format!("{:indent$}{} {}{}", "", token.text, token.size, unit.as_ref())
    }
    for _ in 0..2 {
        let text = String::from("a");
        assert_eq!(label(&Token { text: &text, size: 1.0 }, &text, 0), "a 1a");
        assert_eq!(label(&Token { text: &text, size: 2.0 }, &text, 0), "a 2a");
        assert_eq!(label(&Token { text: &text, size: 2.0 }, &text, 1), " a 2a");
    }
    assert_eq!(label::stats().loads, 3);
}

#[test]
fn each_instance_of_a_generic_function_has_its_own_entries() {
    #[memoize(max_capacity = 1)]
    fn bytes<T, const N: usize>() -> usize {
        size_of::<[T; N]>()
    }
    #[memoize]
    fn sorted<T>(mut items: Vec<T>, more: &[T], last: T) -> Vec<T>
    where
        T: Hash + Ord + Clone + Send + Sync + 'static,
    {
        items.extend_from_slice(more);
        items.push(last);
        items.sort();
        items
    }
    for _ in 0..2 {
        assert_eq!([bytes::<u8, 1>(), bytes::<u16, 1>(), bytes::<u8, 3>()], [1, 2, 3]);
        assert_eq!(sorted(vec![3], &[2], 1), [1, 2, 3]);
        assert_eq!(sorted(vec!["b"], &[], "a"), ["a", "b"]);
    }
    assert_eq!((bytes::stats().loads, sorted::stats().loads), (3, 2));
    bytes::clear();
    assert_eq!(bytes::stats().entries, 0);
}

#[test]
fn none_is_stored_but_not_an_error_or_a_panic() {
    type Parsed = Result<Option<u8>, Box<dyn std::error::Error>>;
    #[memoize]
    fn parse(text: &str) -> Parsed {
        assert_ne!(text, "panic");
        if text.is_empty() {
            return Ok(None);
        }
        Ok(Some(text.parse()?))
    }
    for _ in 0..2 {
        assert!(catch_unwind(|| parse("panic")).is_err());
        assert!(parse("x").is_err());
        assert_eq!([parse("").unwrap(), parse("1").unwrap()], [None, Some(1)]);
    }
    assert_eq!((parse::stats().loads, parse::stats().entries), (4, 2));
}

#[test]
fn an_error_may_borrow() {
    #[memoize]
    fn number(text: &str) -> Result<u8, &str> {
        text.parse().map_err(|_| text)
    }
    #[memoize(handle = none)]
    fn even(text: &str) -> Result<bool, &str> {
        Ok(number(text)? % 2 == 0)
    }
    assert_eq!(even(&String::from("x")), Err("x"));
    assert_eq!([even("2"), even("2")], [Ok(true); 2]);
}
