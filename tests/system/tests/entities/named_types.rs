//! Types that name an entity without showing its rows, and entities that are implemented by hand.

use std::marker::PhantomData;

use hydracache::entity_tags;
use hydracache::key::SegmentWriter;
use hydracache::prelude::*;

use crate::inside::ends;

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "baker", collection = "bakers")]
struct Baker(#[hydracache(id)] u64);

#[derive(Clone, HydraCacheEntity)]
#[hydracache(entity = "loaf", collection = "loaves")]
struct Loaf(#[hydracache(id)] u64, Baker);

#[derive(Clone)]
struct Page<T>(Vec<T>);

#[hydracache::test(audit = false)]
async fn a_type_names_the_entities_inside_those_that_it_names() {
    #[cached]
    fn counted() -> (Page<Loaf>, u8) {
        (Page(Vec::new()), 0)
    }
    #[cached]
    fn generic<T: Clone + Send + Sync + 'static>() -> Page<T> {
        Page(Vec::new())
    }

    for tag in ["loaf:7", "loaves", "baker:7", "bakers"] {
        assert!(ends(tag, || drop(counted())) && ends(tag, || drop(generic::<Loaf>())), "{tag}");
        assert!(!ends(tag, || drop(generic::<u8>())), "{tag}");
    }
    assert!(!ends("loaf:7", || drop(generic::<Baker>())) && ends("baker:7", || drop(generic::<Baker>())));
}

#[hydracache::test(audit = false)]
async fn entities_may_name_each_other() {
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "oven")]
    struct Oven(#[hydracache(id)] u64, Page<Rack>);
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "rack")]
    struct Rack(#[hydracache(id)] u64, Page<Oven>, (Baker, u8), #[hydracache(untracked)] Page<Loaf>);
    #[cached(tags = ["oven:{id}"])]
    fn oven(id: u64) -> Oven {
        Oven(id, Page(vec![Rack(1, Page(Vec::new()), (Baker(1), 0), Page(Vec::new()))]))
    }

    let read = || {
        let Rack(_, ovens, (_, shelf), loaves) = oven(1).1.0.remove(0);
        assert_eq!((ovens.0.len(), shelf, loaves.0.len()), (0, 0, 0));
    };
    assert!(ends("rack:7", read) && ends("oven:7", read) && ends("baker:7", read));
    assert!(!ends("loaf:7", read));
}

#[hydracache::test(audit = false)]
async fn an_id_that_names_its_entity_is_not_a_row() {
    struct Id<T>(u64, PhantomData<fn() -> T>);
    impl<T> Clone for Id<T> {
        fn clone(&self) -> Self {
            Self(self.0, PhantomData)
        }
    }
    impl<T> KeySegment for Id<T> {
        fn write_segment(&self, out: &mut SegmentWriter<'_>) {
            self.0.write_segment(out);
        }
    }
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "miller")]
    struct Miller(#[hydracache(id)] Id<Self>, Vec<Id<Self>>);
    #[cached(tags = ["miller:{id}"])]
    fn miller(id: u64) -> Miller {
        Miller(Id(id, PhantomData), Vec::new())
    }

    let read = || assert!(miller(1).1.is_empty());
    assert!(ends("miller:1", read) && !ends("miller:7", read));
}

#[hydracache::test(audit = false)]
async fn only_needs_the_rows_of_a_page() {
    #[cached(only = ["loaves_of:{shop}"], tags = |page| entity_tags(&page.0))]
    fn of_shop(shop: u64) -> Page<Loaf> {
        Page(vec![Loaf(1, Baker(1))])
    }
    #[cached(only = [], tags = |page| entity_tags(&page.0))]
    fn first(count: u64) -> Page<Loaf> {
        Page((0..count).map(|id| Loaf(id, Baker(1))).collect())
    }

    for tag in ["loaf:1", "baker:1", "loaves", "bakers", "loaves_of:3"] {
        assert!(ends(tag, || drop(of_shop(3))), "{tag}");
    }
    for tag in ["loaf:7", "baker:7"] {
        assert!(!ends(tag, || drop((of_shop(3), first(2)))), "{tag}");
    }
    assert!(ends("loaf:7", || drop(first(0))));
}

#[hydracache::test(audit = false)]
async fn no_promise_spares_the_writes_of_inner_rows_that_have_no_tag() {
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "baker", id = u64)]
    struct Signature;
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "cake")]
    struct Cake(#[hydracache(id)] u64, Signature);
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "pie")]
    struct Pie(#[hydracache(id)] u64, (Baker,));

    #[cached(only = ["loaf:{id}"])]
    fn wrapped(id: u64) -> (Loaf,) {
        (Loaf(id, Baker(1)),)
    }
    #[cached(only = ["cakes_of:1"])]
    fn cakes() -> Vec<Cake> {
        vec![Cake(1, Signature)]
    }
    #[cached(only = ["pies_of:1"], tags = |page| entity_tags(&page.0))]
    fn pies() -> Page<Pie> {
        Page(vec![Pie(1, (Baker(1),))])
    }

    #[cached(only = ["loaf:{id}"], tags = |loaf| ["shelf:{loaf.0.0}"])]
    fn with_other_closure(id: u64) -> (Loaf,) {
        (Loaf(id, Baker(1)),)
    }
    #[cached(only = [])]
    fn without_id() -> Vec<Signature> {
        vec![Signature]
    }

    let reads: [fn(); 5] = [
        || _ = wrapped(1),
        || _ = with_other_closure(1),
        || drop(without_id()),
        || drop(cakes()),
        || assert_eq!(pies().0[0].1.0.0, 1),
    ];
    for (at, read) in reads.into_iter().enumerate() {
        assert!(ends("baker:1", read), "read {at}");
        assert!(!["loaf:7", "cake:7", "pie:7"].iter().any(|tag| ends(tag, read)), "read {at}");
    }
}

#[hydracache::test(audit = false)]
async fn the_collection_of_an_entity_without_the_derive_means_any_row() {
    #[derive(Clone)]
    struct Sack(u64);
    impl CacheEntity for Sack {
        type Id = u64;
        const ENTITY: &'static str = "sack";
        const COLLECTION: Option<&'static str> = Some("sacks");

        fn cache_id(&self) -> Option<&u64> {
            Some(&self.0)
        }
    }
    #[cached(tags = ["sack:{id}"])]
    fn sack(id: u64) -> Sack {
        Sack(id)
    }
    #[cached(tags = ["sacks"])]
    fn count() -> u8 {
        1
    }

    assert!(ends("sack:7", || _ = count()));
    assert!(!ends("sack:7", || _ = sack(1)) && ends("sacks", || _ = sack(1)));
}
