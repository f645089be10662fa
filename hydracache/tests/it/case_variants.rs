//! Keys of annotated functions that ignore case.

use hydracache::prelude::*;

use crate::support::isolated_sync;

#[cached(key = IgnoreCase(name))]
fn account(name: &str) -> String {
    name.to_owned()
}

#[invalidates(account(name))]
fn save(name: &str) {}

#[cache_put(account(name))]
fn rename(name: &str) -> String {
    name.to_owned()
}

#[test]
fn case_variants_have_their_own_values_and_are_invalidated_together() {
    let writes: [fn(&str); 4] = [
        save,
        |name| drop(rename(name)),
        |name| assert!(account::invalidate(name).local().unwrap()),
        |name| account::put(name, String::new()).fire(),
    ];
    for (one, other) in [("Émile", "émile"), ("Straße", "strase"), ("ΝΙΚΟΣ", "νίκος"), ("Müller", "mueller ")]
    {
        for write in writes {
            isolated_sync(|| {
                assert_eq!(
                    [account(one), account(other), account("Bob"), account("BOB")],
                    [one, other, "Bob", "Bob"]
                );
                write(one);
                assert_eq!((account::peek(other), account::peek("bob")), (None, Some("Bob".to_owned())));
            });
        }
    }
}

#[cached(key = hydracache::key::CacheKeyBuilder::new().entity("account", IgnoreCase(name)).build())]
fn with_built_key(name: &str) -> String {
    name.to_owned()
}

#[test]
fn a_key_from_the_builder_keeps_its_case_variants() {
    isolated_sync(|| {
        with_built_key("Émile");
        with_built_key::invalidate("émile").fire();
        assert_eq!(with_built_key::peek("Émile"), None);
    });
}

#[test]
fn cache_put_stores_no_case_variant() {
    isolated_sync(|| assert_eq!(account::peek(&rename("bob")), None));
}
