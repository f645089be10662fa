//! Writes that change an argument, and get no warning.

#![deny(deprecated)]

use hydracache::{HydraCache, cached, cached_impl, invalidates};

#[derive(Clone, Default)]
pub struct Leaflet {
    id: u64,
    idle: bool,
}

#[cached(tags = ["leaflet:{id}"])]
fn leaflet(id: u64) -> u64 {
    id
}

impl Leaflet {
    /// The advice of the warning.
    #[invalidates(tags = ["leaflet:{result}"])]
    fn insert(&mut self) -> u64 {
        self.id = 7;
        self.id
    }

    #[invalidates(leaflet(self.id), leaflet(to))]
    fn renumber(&mut self, to: u64) {
        self.id = to;
    }

    #[invalidates(leaflet(self.id))]
    #[invalidates(leaflet(to))]
    fn renumber_with_two_attributes(&mut self, to: u64) {
        self.id = to;
    }

    #[invalidates(leaflet(self.id))]
    fn other_fields(&mut self, copy: &mut Self) {
        self.idle = true;
        copy.id = self.id;
    }
}

#[invalidates(tags = ["leaflet.idle:{leaflet.id}"])]
fn with_a_column_in_the_tag(leaflet: &mut Leaflet) {
    leaflet.idle = true;
}

#[invalidates(leaflet(row.id))]
fn copy_of(row: &Leaflet) -> Leaflet {
    let mut row = row.clone();
    row.id = 0;
    row
}

struct Printer {
    cache: HydraCache,
}

#[cached_impl(cache = self.cache, receiver = skip)]
impl Printer {
    #[cached(tags = ["prints"])]
    fn print(&self, id: u64) -> u64 {
        id
    }

    #[invalidates(Printer::print(self, id))]
    fn reprint(&self, id: u64) {}

    #[invalidates(tags = ["prints"])]
    fn reprint_all(&self) {}
}

#[test]
fn the_advice_invalidates_the_new_row_and_the_entries_of_an_instance() {
    crate::isolated(|| {
        leaflet(7);
        Leaflet::default().insert();
        assert_eq!(leaflet::peek(7), None);

        let printer = Printer { cache: HydraCache::local().build() };
        let writes: [fn(&Printer); 2] = [|printer| printer.reprint(1), Printer::reprint_all];
        for write in writes {
            printer.print(1);
            write(&printer);
            assert_eq!(Printer::print_cache().peek(&printer, 1), None);
        }
    });
}
