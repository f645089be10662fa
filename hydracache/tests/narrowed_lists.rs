//! Lists that declare their collection and a tag with an id. Exactly those with `wrong` in their names are
//! reported.
//!
//! Any write of a program may be the one that invalidates a list, so this is a program of its own.

#![allow(clippy::unwrap_used, reason = "a test may unwrap")]
#![allow(dead_code, reason = "the check reads the attributes of the writes")]

use hydracache::prelude::*;

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "recipe", collection = "recipes")]
struct Recipe(#[hydracache(id)] u64);

#[invalidates(tags = ["recipe:{id}"])]
fn publish(id: u64) {}

#[invalidates(tags = ["follows:{viewer}"])]
fn follow(viewer: u64) {}

#[cached(tags = ["recipes", "follows:{viewer}"])]
fn wrong_feed(viewer: u64) -> Vec<Recipe> {
    vec![Recipe(1)]
}

#[cached(tags = ["recipes", "follows:{viewer}", "recipe:*"])]
fn with_wildcard(viewer: u64) -> Vec<Recipe> {
    vec![Recipe(1)]
}

/// A join table may choose its rows.
#[cached(tags = ["follows:{viewer}"])]
fn without_collection(viewer: u64) -> Vec<Recipe> {
    vec![Recipe(1)]
}

#[cached(tags = ["recipes", "settings"])]
fn not_narrowed() -> Vec<Recipe> {
    vec![Recipe(1)]
}

#[cached(tags = ["recipes", "cook:{cook}"])]
fn by_parent(cook: u64) -> Vec<Recipe> {
    vec![Recipe(1)]
}

#[cached(tags = ["recipes", "follows:{viewer}"])]
fn by_target(viewer: u64) -> Vec<Recipe> {
    vec![Recipe(1)]
}

#[invalidates(tags = ["recipe:{id}", "cook:{cook}"], all(by_target))]
fn create(id: u64, cook: u64) {}

/// Its inserts invalidate the collection.
#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "menu", collection = "menus")]
struct Menu(#[hydracache(id)] u64);

#[invalidates(tags = ["menu:{id}"])]
fn edit_menu(id: u64) {}

#[invalidates(tags = ["menus"])]
fn add_menu() {}

#[cached(tags = ["menus", "follows:{viewer}"])]
fn menus(viewer: u64) -> Vec<Menu> {
    vec![Menu(1)]
}

/// A change feed may follow its table.
#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "wine", collection = "wines", table = "wines")]
struct Wine(#[hydracache(id, column = "id")] u64);

#[invalidates(tags = ["wine:{id}"])]
fn edit_wine(id: u64) {}

#[cached(tags = ["wines", "follows:{viewer}"])]
fn wines(viewer: u64) -> Vec<Wine> {
    vec![Wine(1)]
}

/// It has no annotated write.
#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "spice", collection = "spices")]
struct Spice(#[hydracache(id)] u64);

#[cached(tags = ["spices", "follows:{viewer}"])]
fn spices(viewer: u64) -> Vec<Spice> {
    vec![Spice(1)]
}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "step", collection = "steps")]
struct Step(#[hydracache(id)] u64);

#[invalidates(tags = ["step:{id}"])]
fn edit_step(id: u64) {}

/// The writes of a recipe invalidate it, but those of a new step do not.
#[cached(tags = ["steps", "recipe:{recipe}"])]
fn wrong_steps(recipe: u64) -> Vec<Step> {
    vec![Step(1)]
}

#[cached(tags = ["steps", "recipe:{recipe}", "steps_of:{recipe}"])]
fn steps(recipe: u64) -> Vec<Step> {
    vec![Step(1)]
}

#[invalidates(tags = ["step:{id}", "steps_of:{recipe}"])]
fn add_step(id: u64, recipe: u64) {}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "tip", collection = "tips")]
struct Tip(#[hydracache(id)] u64);

/// It forgets the tag of the list.
#[invalidates(tags = ["tip:{id}"])]
fn add_tip(id: u64) {}

#[cached(tags = ["tips", "tips_of:{recipe}"])]
fn wrong_tips(recipe: u64) -> Vec<Tip> {
    vec![Tip(1)]
}

/// A list of it has no tags of rows, because it has no id field.
#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "note", collection = "notes", id = u64)]
struct Note;

#[invalidates(tags = ["note:{id}"])]
fn add_note(id: u64) {}

#[cached(tags = ["notes", "notes_of:{recipe}"])]
fn wrong_notes(recipe: u64) -> Vec<Note> {
    vec![Note]
}

/// Its lists lack the collection tag. Their author keeps them fresh in other ways.
#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "pan", collection = "pans")]
struct Pan(#[hydracache(id)] u64);

#[invalidates(tags = ["pan:{id}"])]
fn edit_pan(id: u64) {}

#[invalidates(by_call(kitchen))]
fn buy_pan(kitchen: u64) {}

#[cached(tags = ["kitchen:{kitchen}"])]
fn by_call(kitchen: u64) -> Vec<Pan> {
    vec![Pan(1)]
}

#[cached(tags = ["pans_of:{kitchen}"])]
fn by_manual_api(kitchen: u64) -> Vec<Pan> {
    vec![Pan(1)]
}

#[cached(tags = |_| [format!("pans_of:{kitchen}")])]
fn by_closure(kitchen: u64) -> Vec<Pan> {
    vec![Pan(1)]
}

#[cached(tags = ["popular"], ttl = "10s")]
fn by_ttl() -> Vec<Pan> {
    vec![Pan(1)]
}

#[cached(tags = ["pan:{one}", "pan:{other}"])]
fn by_rows(one: u64, other: u64) -> Vec<Pan> {
    vec![Pan(one), Pan(other)]
}

#[cached(tags = ["follows:{viewer}"])]
fn menus_without_collection(viewer: u64) -> Vec<Menu> {
    vec![Menu(1)]
}

#[track_caller]
fn assert_reported(problems: &[String], function: &str, parts: [&str; 3]) {
    let problem = problems.iter().find(|problem| problem.contains(function)).expect(function);
    for part in parts {
        assert!(problem.contains(part), "`{part}` is missing in: {problem}");
    }
    // Without its collection, the list would be just as stale, and no longer be reported.
    assert!(!problem.contains("remove"), "{problem}");
}

#[test]
fn only_a_list_that_no_write_invalidates_for_a_new_row_is_reported() {
    let runtime = Runtime::builder().cache(HydraCache::local()).install().unwrap();
    drop([
        wrong_feed(9),
        with_wildcard(9),
        without_collection(9),
        not_narrowed(),
        by_parent(3),
        by_target(9),
    ]);
    drop((menus(9), menus_without_collection(9), wines(9), spices(9)));
    drop((wrong_steps(4), steps(4), steps(5), wrong_tips(4), wrong_notes(4)));
    drop([by_call(1), by_manual_api(1), by_closure(1), by_ttl(), by_rows(1, 2)]);

    let problems = runtime.problems();
    assert_eq!(problems.len(), 4, "{problems:#?}");
    assert_reported(&problems, "wrong_feed", ["publish", "`recipe:*`", "rows of one parent"]);
    assert_reported(&problems, "wrong_tips", ["add_tip", "`tip:*`", "its row and `tips_of:{recipe}`"]);
    assert_reported(&problems, "wrong_notes", ["add_note", "let each write invalidate", "With a limit"]);
    assert_reported(&problems, "wrong_steps", ["edit_step", "`step:*`", "add `steps_of:{recipe}`"]);

    publish(2);
    assert!(wrong_feed::peek(9).is_some(), "the report invalidates nothing more");
    assert!(with_wildcard::peek(9).is_none());

    add_step(2, 4);
    assert!(steps::peek(4).is_none() && steps::peek(5).is_some());
    assert!(wrong_steps::peek(4).is_some());

    add_menu();
    assert!(menus_without_collection::peek(9).is_none());
    runtime.default_cache().invalidate_tag("pans_of:1").fire();
    assert!(by_manual_api::peek(1).is_none() && by_closure::peek(1).is_none());
}
