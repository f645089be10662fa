//! A template and `format!` differ for an id with its own `Display`.

use hydracache::Tag;
use hydracache::prelude::*;

use crate::support::{isolated_sync, warnings};

#[derive(Clone, Copy, KeySegment)]
struct Id(u8);

impl std::fmt::Display for Id {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:03}", self.0)
    }
}

#[cached(tags = |ids| ids.iter().map(|id| format!("article:{id}")))]
fn formatted() -> Vec<Id> {
    vec![Id(7)]
}

#[cached(tags = |ids| ids.iter().map(|id| Tag::entity("cured", id)))]
fn cured() -> Vec<Id> {
    vec![Id(7)]
}

#[invalidates(tags = ["article:{id}"])]
fn restock(id: Id) {}

#[invalidates(tags = ["cured:{id}"])]
fn restock_cured(id: Id) {}

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "shelf")]
struct Shelf(#[hydracache(id)] Id);

#[cached]
fn shelf(id: Id) -> Shelf {
    Shelf(id)
}

#[test]
fn both_spellings_are_named_once() {
    let logged = warnings(|| {
        isolated_sync(|| {
            formatted();
            [7, 8, 7].map(Id).into_iter().for_each(restock);
        });
    });
    assert_eq!(logged.len(), 1, "{logged:?}");
    for part in ["`article:7`", "`article:007`", "Tag::entity(\"article\", id)"] {
        assert!(logged[0].contains(part), "{logged:?}");
    }
}

#[test]
fn the_manual_api_is_compared_with_the_id_of_an_entity() {
    isolated_sync(|| {
        assert_eq!(warnings(|| _ = shelf(Id(7))), [""; 0]);
        let logged =
            warnings(|| Runtime::current().default_cache().invalidate_tag(format!("shelf:{}", Id(7))).fire());
        assert!(matches!(&logged[..], [one] if one.contains("`shelf:007`")), "{logged:?}");
    });
}

#[test]
fn the_cure_works_and_gets_no_warning() {
    isolated_sync(|| {
        assert_eq!(warnings(|| restock_cured(cured()[0])), [""; 0]);
        assert!(cured::peek().is_none());
    });
}

#[test]
fn a_late_id_is_compared_too_and_the_cure_fits_its_template() {
    #[cached(tags = ["shop:1:item:{id}"])]
    fn item(id: Id) {}

    #[cached(tags = ["shop:{shop}:item:{id}"])]
    fn of_shop(shop: u32, id: Id) {}

    isolated_sync(|| {
        (2..1_000).for_each(|shop| of_shop(shop, Id(7)));
        item(Id(7));
        let logged = warnings(|| Runtime::current().default_cache().invalidate_tag("shop:1:item:007").fire());
        assert!(matches!(&logged[..], [one] if !one.contains("Tag::entity")), "{logged:?}");
    });
}
