//! Methods and associated functions, with and without `#[memoize_impl]`.

#![deny(warnings)]

use std::marker::PhantomData;
use std::sync::Arc;

use hydracache_memoize::{memoize, memoize_impl};

use crate::site;

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Font {
    advance: usize,
}

#[memoize_impl]
impl Font {
    #[memoize(receiver = self.advance)]
    fn width(&self, text: &str) -> usize {
        self.advance * text.len()
    }

    #[memoize(receiver = self, handle = wider_fonts)]
    fn wider(mut self, other: &Self) -> Self {
        self.advance += other.advance;
        self
    }

    #[memoize(receiver = skip)]
    fn bytes<T>(self: Arc<Self>) -> usize {
        size_of::<T>() + size_of_val(&*self)
    }

    #[memoize]
    fn default_advance() -> usize {
        8
    }

    #[cfg(any())]
    #[memoize]
    fn absent() -> Missing {}
}

#[memoize_impl]
impl std::str::FromStr for Font {
    type Err = std::num::ParseIntError;

    #[memoize]
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.strip_suffix("px") {
            Some(number) => Self::from_str(number),
            None => Ok(Self { advance: text.parse()? }),
        }
    }
}

#[test]
fn the_handle_of_a_method_counts_clears_and_bypasses() {
    let handle = Font::width_cache();
    assert_eq!([2, 3, 2].map(|advance| Font { advance }.width("ab")), [4, 6, 4]);
    assert_eq!(handle.uncached(&Font { advance: 5 }, "ab"), 10);
    assert_eq!((handle.stats().loads, handle.stats().hits), (2, 1));
    handle.clear();
    assert_eq!(site("it::methods::Font::width").stats().entries, 0);
}

#[test]
fn every_kind_of_receiver_works() {
    for advance in [1, 2, 1] {
        assert_eq!(Font { advance }.wider(&Font { advance: 1 }).advance, advance + 1);
        assert_eq!(Arc::new(Font { advance }).bytes::<u8>(), size_of::<Font>() + 1);
        assert_eq!(Font::default_advance(), Font::default_advance_cache().uncached());
    }
    assert_eq!(Font::wider_fonts().stats().loads, 2);
    assert_eq!(Font::bytes_cache().stats().loads, 1);
    assert_eq!(Font::default_advance_cache().stats().loads, 1);
}

#[test]
fn a_method_of_a_trait_has_a_handle() {
    assert_eq!("7px".parse(), Ok(Font { advance: 7 }));
    assert_eq!("7".parse(), Font::from_str_cache().uncached("7"));
    assert_eq!(Font::from_str_cache().stats().hits, 1);
}

#[test]
fn each_instance_of_a_generic_type_has_its_own_entries() {
    struct Layout<'a, T>(&'a str, PhantomData<T>);
    #[memoize_impl(crate = ::hydracache_memoize)]
    impl<T> Layout<'_, T>
    where
        T: Copy,
    {
        #[memoize(handle = none)]
        fn size() -> usize {
            size_of::<T>()
        }

        #[memoize(key = self.0)]
        fn label(&self) -> String {
            format!("{} {}", self.0, Self::size())
        }
    }
    for name in ["a", "b", "a"].map(String::from) {
        assert_eq!(Layout::<u8>(&name, PhantomData).label(), format!("{name} 1"));
        assert_eq!(Layout::<u32>(&name, PhantomData).label(), format!("{name} 4"));
    }
    assert_eq!(Layout::<u8>::label_cache().stats().loads, 4);
}

#[test]
fn an_error_may_borrow_from_the_instance() {
    struct Field(String);
    #[memoize_impl]
    impl Field {
        #[memoize(receiver = skip)]
        fn parse(&self, text: &str) -> Result<u8, &str> {
            text.parse().map_err(|_| self.0.as_str())
        }
    }
    let field = Field("age".into());
    assert_eq!([field.parse("x"), Field::parse_cache().uncached(&field, "x")], [Err("age"); 2]);
}

#[derive(Clone)]
struct Ruler(usize);

impl Ruler {
    #[memoize]
    fn new(unit: usize) -> Self {
        Self(unit)
    }

    #[memoize(receiver = self.0)]
    fn width(&self, mut text: String) -> usize {
        text.push('.');
        self.0 * text.len()
    }
}

#[test]
fn methods_work_without_the_attribute_on_their_block() {
    assert_eq!([2, 3, 2].map(|unit| Ruler::new(unit).width("a".into())), [4, 6, 4]);
    assert_eq!(site("it::methods::Ruler::new").stats().loads, 2);
    assert_eq!(site("it::methods::Ruler::width").stats().loads, 2);
}

#[test]
fn a_provided_method_has_entries_for_each_implementor() {
    trait Measured {
        #[memoize(receiver = skip)]
        fn size(&self) -> usize {
            size_of_val(self)
        }
    }
    impl Measured for u8 {}
    impl Measured for u32 {}
    let values: [&dyn Measured; 3] = [&0_u8, &0_u32, &1_u8];
    assert_eq!(values.map(Measured::size), [1, 4, 1]);
}
