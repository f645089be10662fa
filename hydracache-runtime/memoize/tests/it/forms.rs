//! Unusual ways to write a function. None may cause a warning.

#![deny(warnings)]

use hydracache_memoize::memoize;

#[test]
fn one_import_brings_the_function_and_its_handle() {
    mod geometry {
        #[hydracache_memoize::memoize]
        #[must_use]
        pub(super) fn r#box((width, height): (u8, u8), _unused: u8) -> u8 {
            width * height
        }
    }
    use geometry::r#box;
    assert_eq!([r#box((2, 3), 0), r#box::uncached((2, 3), 0)], [6, 6]);
    assert_eq!((r#box::stats().loads, r#box::stats().hits), (1, 0));
}

#[test]
fn the_handle_and_the_library_can_have_other_names() {
    mod answer {
        pub(super) use hydracache_memoize as library;
    }
    #[memoize(handle = answers, crate = answer::library)]
    fn answer() -> u8 {
        42
    }
    assert_eq!([answer(), answer()], [42; 2]);
    assert_eq!(answers::stats().hits, 1);
}

#[test]
#[forbid(unused_imports)]
fn the_path_of_the_crate_is_not_reported_as_an_unused_import() {
    macro_rules! define {
        ([] $function:item) => {
            #[memoize(crate = ::hydracache_memoize)]
            $function
        };
        ([$context:ident] $function:item) => {
            #[memoize(crate = ::hydracache_memoize, context($context))]
            $function
        };
    }
    define! { [] fn double(n: u8) -> u8 { 2 * n } }
    define! { [row] fn cell(row: &[u8], at: usize) -> u8 { row[at] } }
    assert_eq!((double(2), cell(&[7], 0)), (4, 7));
}

#[test]
fn a_macro_can_write_the_function() {
    macro_rules! define {
        ($name:ident($argument:ident: $ty:ty) -> $output:ty, $size:expr, $key:expr, $body:block) => {
            #[memoize(max_capacity = $size, key = $key)]
            fn $name($argument: $ty) -> $output $body
        };
    }
    define!(count(words: &[&str]) -> Option<usize>, "unlimited", words, { words.len().checked_sub(1) });
    assert_eq!([count(&["a"]), count(&["a"]), count(&[])], [Some(0), Some(0), None]);
    assert_eq!(count::stats().loads, 2);
}

#[test]
fn lint_attributes_reach_the_body() {
    #[memoize]
    #[expect(unused_variables, reason = "the subject of the test")]
    fn sloppy(unused: u8) -> u8 {
        #![allow(unused_mut, reason = "the subject of the test")]
        let mut one = 1;
        one + one
    }
    #[memoize]
    #[expect(dead_code, reason = "the subject of the test")]
    fn never_called() {}
    assert_eq!(sloppy(0), 2);
}

#[test]
fn a_body_may_declare_a_type_and_return_a_function() {
    #[memoize]
    fn trimmer() -> fn(&str) -> &str {
        struct Local;
        impl Local {
            const TRIM: fn(&str) -> &str = Self::trim;
            fn trim(text: &str) -> &str {
                text.trim()
            }
        }
        Local::TRIM
    }
    assert_eq!(trimmer()(" a "), "a");
    assert_eq!(trimmer::stats().entries, 1);
}
