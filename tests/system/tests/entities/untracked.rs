//! `#[hydracache(untracked)]`, and the loaders that need it.

use std::collections::HashMap;

use hydracache::prelude::*;

use crate::inside::{cache, ends};

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "clerk", collection = "clerks")]
struct Clerk(#[hydracache(id)] u64);

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "shift")]
struct Shift(#[hydracache(id)] u64, Clerk);

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "signature", id = u8)]
enum Signature {
    Current(Clerk),
    Archived(#[hydracache(untracked)] Clerk),
}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "receipt")]
struct Receipt {
    #[hydracache(id)]
    id: u64,
    #[hydracache(untracked)]
    shift: Shift,
    signatures: [Signature; 2],
}

#[cached(only = [])]
fn receipt() -> Receipt {
    let signatures = [Signature::Current(Clerk(2)), Signature::Archived(Clerk(3))];
    Receipt { id: 1, shift: Shift(1, Clerk(1)), signatures }
}

#[hydracache::test(audit = false)]
async fn only_the_rows_of_untracked_fields_are_left_out() {
    for (tag, is_tracked) in
        [("receipt:1", true), ("clerk:2", true), ("shift:1", false), ("clerk:1", false), ("clerk:3", false)]
    {
        assert_eq!(ends(tag, || assert_eq!(receipt().id, 1)), is_tracked, "{tag}");
    }
}

fn save(id: u64) {
    cache().invalidate_tag(format!("clerk:{id}")).fire();
}

#[cached(skip(meanwhile), only = [])]
fn shift(meanwhile: &dyn Fn()) -> Shift {
    meanwhile();
    Shift(1, Clerk(1))
}

#[cached(bulk = ids, tags = ["shift:{ids}"])]
fn shifts(ids: &[u64]) -> HashMap<u64, Shift> {
    save(2);
    ids.iter().map(|&id| (id, Shift(id, Clerk(id)))).collect()
}

fn is_reported(round: impl Fn()) -> bool {
    let runtime = Runtime::builder().cache(HydraCache::local()).build().unwrap();
    runtime.sync_scope(|| (0..10).for_each(|_| round()));
    runtime.problems().concat().contains("#[hydracache(untracked)]")
}

#[test]
fn a_loader_that_always_saves_an_inner_row_is_reported() {
    assert!(is_reported(|| _ = shift(&|| save(1))));
    assert!(is_reported(|| _ = shift(&|| cache().invalidate_tag("clerks").fire())));
    assert!(is_reported(|| {
        shifts(&[1, 2, 3]);
        save(1);
        save(3);
    }));
}

#[test]
fn a_loader_that_only_creates_a_missing_row_is_not_reported() {
    assert!(!is_reported(|| {
        shift(&|| save(1));
        shift(&|| ());
        save(1);
    }));
}

#[test]
fn a_loader_is_not_blamed_for_the_writes_of_others() {
    let meanwhile = || {
        save(2);
        let cache = cache();
        std::thread::spawn(move || cache.invalidate_tag("clerk:1").fire()).join().unwrap();
    };
    assert!(!is_reported(|| _ = shift(&meanwhile)));
}
