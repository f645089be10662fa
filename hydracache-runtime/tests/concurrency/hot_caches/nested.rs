//! Values whose clones and destructors call cached functions themselves.

use std::cell::Cell;

use serde::{Deserialize, Serialize};

use crate::support::kept::Reader;

thread_local! {
    static DEPTH: Cell<u32> = const { Cell::new(0) };
    static READER: Reader<Nested> = Reader::new(10_000);
}

/// Reads other entries when it is cloned or dropped.
#[derive(Debug, Serialize, Deserialize)]
struct Nested(u64);

/// Reads an entry of the same function, unless this is already such a read.
fn read_another(key: u64) {
    if DEPTH.get() < 3 {
        DEPTH.set(DEPTH.get() + 1);
        // In the destructor of the thread-local itself, there is nothing to read any more.
        let _ = READER.try_with(|reader| drop(reader.read((key + 1) % 500, || Nested((key + 1) % 500))));
        DEPTH.set(DEPTH.get() - 1);
    }
}

impl Clone for Nested {
    fn clone(&self) -> Self {
        read_another(self.0);
        Self(self.0)
    }
}

impl Drop for Nested {
    fn drop(&mut self) {
        read_another(self.0);
    }
}

#[test]
fn they_may_call_cached_functions() {
    std::thread::spawn(|| {
        for round in 0..20 {
            for key in 0..500 {
                let found = READER.with(|reader| reader.read_and_measure(key, || Nested(key)));
                assert_eq!(found.0, key);
            }
            if round % 5 == 4 {
                READER.with(Reader::remove_all);
            }
        }
    })
    .join()
    .expect("no borrow of the hot cache is in the way");
}
