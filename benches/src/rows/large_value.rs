//! A hit clones its value: a list of structs, with and without an `Arc`.

use std::sync::Arc;

use hydracache::cached;

use crate::contestant::{Contestant, Expected};
use crate::contestants::ours;
use crate::rounds::{Effort, named, nanos_per_operation};
use crate::table::Section;
use crate::workload::{Customer, Ids, load};

const STRUCTS: u64 = 100;
const KEYS: u64 = 10;

const OWNED: &str = "`Vec<Customer>`";
const SHARED: &str = "`Arc<Vec<Customer>>`";

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("A hit with a large value");
    section.note("A blocking function with ten keys returns 100 structs, each with two strings.");
    ours::install();
    let contestants = [hit(OWNED, owned), hit(SHARED, shared)];
    let figures = nanos_per_operation(&contestants, effort);
    section.times(&figures, named(&figures, SHARED));
    section
}

fn hit<V: 'static>(name: &'static str, function: fn(u64) -> V) -> Contestant {
    for page in 0..KEYS {
        function(page);
    }
    Contestant::blocking(name, Ids::Stored(KEYS), Expected::Hit, function)
}

#[cached(crate = ::hydracache)]
fn owned(page: u64) -> Vec<Customer> {
    customers(page)
}

#[cached(crate = ::hydracache, memory_only)]
fn shared(page: u64) -> Arc<Vec<Customer>> {
    Arc::new(customers(page))
}

fn customers(page: u64) -> Vec<Customer> {
    // Counts the load, so that a batch with a miss fails.
    load(page);
    (0..STRUCTS).map(Customer::of).collect()
}
