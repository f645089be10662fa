//! What has ended the last value of a key, if no invalidation of its own did.

use std::sync::OnceLock;

use crate::base::sync::PlainMutex;

/// Keys with the same remainder replace each other.
const PLACES: u16 = 4_096;

type Place<T> = PlainMutex<Option<(u64, T)>>;

/// By the hash of the key. Takes no memory before the first cause is recorded.
#[derive(Debug)]
pub(crate) struct Broken<T>(OnceLock<Box<[Place<T>]>>);

impl<T: Clone> Broken<T> {
    pub(super) fn new() -> Self {
        Self(OnceLock::new())
    }

    /// Records why a value is gone. `None` if it has another cause.
    pub(crate) fn record(&self, key: u64, name: Option<T>) {
        if let Some(name) = name {
            *place(self.0.get_or_init(|| (0..PLACES).map(|_| Place::default()).collect()), key).lock() =
                Some((key, name));
        } else if let Some(places) = self.0.get() {
            place(places, key).lock().take_if(|(known, _)| *known == key);
        }
    }

    pub(crate) fn get(&self, key: u64) -> Option<T> {
        place(self.0.get()?, key)
            .lock()
            .as_ref()
            .filter(|(known, _)| *known == key)
            .map(|(_, name)| name.clone())
    }
}

fn place<T>(places: &[Place<T>], key: u64) -> &Place<T> {
    &places[(key >> 48) as usize % places.len()]
}
