//! `#[memoize]` without threads, clocks or environment variables.

use hydracache::{Runtime, cached, memoize};
use wasm_bindgen::prelude::wasm_bindgen;

use crate::{READS, SOURCE, read};

#[wasm_bindgen]
pub fn a_memoized_function_hits_evicts_and_is_cleared() {
    #[memoize(max_capacity = 2, single_flight = true)]
    fn length(text: &str) -> usize {
        read();
        text.len()
    }

    assert_eq!((["a", "a", "bb", "ccc"].map(length), READS.get()), ([1, 1, 2, 3], 3));
    assert_eq!((length::stats().entries, length::stats().evictions), (2, 1));
    length::clear();
    assert_eq!((length("ccc"), READS.get()), (3, 4));
}

#[wasm_bindgen]
pub fn a_memoized_recursion_computes_each_state_once_and_shrinks() {
    #[memoize]
    fn ways(city: &str, right: u32, down: u32) -> u64 {
        if right == 0 || down == 0 {
            return 1;
        }
        ways(city, right - 1, down).wrapping_add(ways(city, right, down - 1))
    }

    assert_eq!(ways("Oslo", 16, 16), 601_080_390);
    ways("Oslo", 110, 110);
    assert_eq!(ways::stats().loads, 12_320);
    assert!(ways::stats().entries <= 10_000);
}

#[wasm_bindgen]
pub fn a_memoized_body_that_reads_a_cache_is_not_stored() {
    #[cached]
    fn rate() -> u32 {
        read()
    }
    #[memoize]
    fn price(net: u32) -> u32 {
        net * rate()
    }

    assert_eq!(price(5), 5);
    SOURCE.set(2);
    rate::invalidate().fire();
    assert_eq!(price(5), 10);
    assert!(Runtime::current().problems().iter().any(|problem| problem.contains("reads a cache")));
}

#[wasm_bindgen]
pub fn each_context_gets_its_own_results() {
    #[memoize(context(words, text))]
    fn splits(words: &dyn Fn(&str) -> bool, text: &str) -> u64 {
        read();
        let ends = (1..=text.len()).filter(|end| words(&text[..*end]));
        if text.is_empty() { 1 } else { ends.map(|end| splits(words, &text[end..])).sum() }
    }

    let words = |word: &str| matches!(word, "a" | "aa");
    let mut text = "a".repeat(60);
    assert_eq!((splits(&words, &text), READS.get()), (2_504_730_781_961, 61));
    text.replace_range(59.., "b");
    assert_eq!(splits(&words, &text), 0);
}
