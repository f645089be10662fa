//! Values whose clones and destructors call cached functions themselves.

use std::cell::Cell;
use std::sync::Arc;

use crate::support::kept::Reader;

thread_local! {
    static DEPTH: Cell<u32> = const { Cell::new(0) };
    static READER: Reader = Reader::new(10_000);
}

/// Reads other entries when it is cloned or dropped.
#[derive(Debug)]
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
                let found = READER.with(|reader| reader.read(key, || Nested(key)));
                assert_eq!(found.0, key);
            }
            if round % 5 == 4 {
                READER.with(|reader| (0..500).for_each(|key| reader.invalidate(key)));
            }
        }
    })
    .join()
    .expect("no lock of a slot is in the way");
}

thread_local! {
    static IN_CLONE: Cell<Option<Box<dyn FnOnce()>>> = const { Cell::new(None) };
}

/// Runs [`IN_CLONE`] when it is cloned.
struct Version(u64, Arc<()>);

impl Clone for Version {
    fn clone(&self) -> Self {
        IN_CLONE.take().into_iter().for_each(|work| work());
        Self(self.0, Arc::clone(&self.1))
    }
}

#[test]
fn an_entry_that_is_removed_while_its_slot_is_in_use_is_neither_returned_nor_kept() {
    for reads_again in [true, false] {
        let (reader, old) = (Reader::new(100), Arc::new(()));
        let read_old = || reader.read_with_place(1, || Version(1, Arc::clone(&old))).1;
        assert!((0..3).any(|_| read_old()));
        let writer = reader.clone();
        IN_CLONE.set(Some(Box::new(move || writer.invalidate(1))));
        assert!(read_old());
        if reads_again {
            assert_eq!(reader.read(1, || Version(2, Arc::default())).0, 2);
        }
        // The sweeper drops it.
        while Arc::strong_count(&old) > 1 {
            std::thread::yield_now();
        }
    }
}
