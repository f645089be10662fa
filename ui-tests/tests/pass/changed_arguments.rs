//! Writes that change an argument, and get no warning.

#![deny(deprecated)]

use hydracache::{HydraCache, cached, cached_impl, invalidates};

#[derive(Clone, Default)]
pub struct Leaflet {
    id: u64,
}

#[cached(tags = ["leaflet:{id}"])]
fn leaflet(id: u64) -> u64 {
    id
}

impl Leaflet {
    #[invalidates(tags = ["leaflet:{result}"], new_row)]
    fn insert(&mut self) -> u64 {
        self.id = 7;
        self.id
    }

    #[invalidates(tags = ["leaflet:{self.id}"])]
    fn withdraw(&mut self) {
        self.id = 0;
    }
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
fn a_write_invalidates_the_new_row_the_old_row_and_the_entries_of_an_instance() {
    crate::isolated(|| {
        leaflet(7);
        Leaflet::default().insert();
        assert_eq!(leaflet::peek(7), None);
        leaflet(7);
        Leaflet { id: 7 }.withdraw();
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
