//! Functions with `only`. Exactly those with `wrong` in their names are reported.
//!
//! Any write of a program may be the one that invalidates a tag, so this is a program of its own.

#![allow(clippy::unwrap_used, reason = "a test may unwrap")]
#![allow(dead_code, reason = "the check reads the attributes")]

use hydracache::prelude::*;

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "recipe", collection = "recipes", table = "recipes", tags = ["recipes_by:{cook}"])]
struct Recipe {
    #[hydracache(id)]
    id: u64,
    cook: u64,
}

#[invalidates(tags = ["recipe:{id}", "recipes_of:{cook}"], all(by_target))]
fn publish(id: u64, cook: u64) {}

#[cached(only = ["recipes", "recipes_of:{cook}"])]
fn by_parent(cook: u64) -> Vec<Recipe> {
    Vec::new()
}

#[cached(only = ["recipe:{id}"])]
fn by_id(id: u64) -> Option<Recipe> {
    None
}

#[cached(only = ["recipes_in:{book}"])]
fn by_target(book: u64) -> Vec<Recipe> {
    Vec::new()
}

mod archive {
    pub(super) struct Recipes;

    #[hydracache::cached_impl]
    impl Recipes {
        #[hydracache::cached(name = "archive.total", only = ["recipes", "recipes_until:2020"])]
        pub(super) fn total() -> u64 {
            0
        }
    }
}

/// The target below is imported under another name, and this nearer type has a method with its name.
struct Stock;

#[hydracache::cached_impl]
impl Stock {
    #[cached(name = "stock.total")]
    fn total() -> u64 {
        0
    }
}

use self::archive::Recipes as Archived;

#[invalidates(all(Archived::total), tags = ["recipe:{id}"])]
fn retire(id: u64) {}

#[cached(only = ["recipes_from:{country}"])]
fn by_manual_api(country: u64) -> Vec<Recipe> {
    Vec::new()
}

#[cached(only = [Recipe::entity_tag(&id)])]
fn by_expression(id: u64) -> Option<Recipe> {
    None
}

/// Without `only`, any recipe invalidates it.
#[cached(tags = ["follows:{viewer}"])]
fn feed(viewer: u64) -> Vec<Recipe> {
    Vec::new()
}

#[cached(only = ["recipes_by:{cook}"], tags = ["recipes_of:{cook}"])]
fn wrong_list(cook: u64) -> Vec<Recipe> {
    Vec::new()
}

#[cached(only = ["recipes", "recipes_with:{spice}"])]
fn wrong_count(spice: u64) -> u64 {
    0
}

#[cached(only = ["recipes_since:{year}"])]
fn wrong_number(year: u64) -> u64 {
    0
}

/// Only the row inside has an annotated write.
#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "menu")]
struct Menu(#[hydracache(id)] u64, Recipe);

#[cached(only = ["menu:{id}"])]
fn menu(id: u64) -> Option<Menu> {
    None
}

/// It has no annotated write.
#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "spice", collection = "spices")]
struct Spice(#[hydracache(id)] u64);

#[cached(only = ["spices_of:{region}"])]
fn spices(region: u64) -> Vec<Spice> {
    Vec::new()
}

#[test]
fn only_a_promised_tag_that_no_write_invalidates_is_reported() {
    let builder = Runtime::builder().cache(HydraCache::local()).expect_tag("recipes_from:{country}");
    let problems = builder.install().unwrap().problems();
    assert_eq!(problems.len(), 3, "{problems:#?}");
    for (function, tag) in [
        ("wrong_list", "`recipes_by:{cook}`"),
        ("wrong_number", "`recipes_since:{year}`"),
        ("wrong_count", "`recipes_with:{spice}`"),
    ] {
        assert!(problems.iter().any(|one| one.contains(function) && one.contains(tag)), "{problems:#?}");
    }
}
