//! What has ended the last value of a key, if no invalidation of its own did.

use std::sync::OnceLock;

use crate::base::sync::PlainMutex;

/// Keys with the same remainder replace each other.
const PLACES: u16 = 4_096;

type Place<T> = PlainMutex<Option<(u64, T)>>;

/// The causes, by the hash of their key. The table takes no memory before the first cause is recorded.
#[derive(Debug)]
pub(crate) struct Broken<T>(OnceLock<Box<[Place<T>]>>);

impl<T: Clone> Broken<T> {
    pub(super) fn new() -> Self {
        Self(OnceLock::new())
    }

    /// Records why the value of a key is gone. `None` says that it has another cause, so an earlier record of
    /// the key is removed.
    pub(crate) fn record(&self, key: u64, name: Option<T>) {
        if let Some(name) = name {
            let places = self.0.get_or_init(|| (0..PLACES).map(|_| Place::default()).collect());
            *place(places, key).lock() = Some((key, name));
        } else if let Some(places) = self.0.get() {
            // The place may have the record of another key, which stays.
            place(places, key).lock().take_if(|(known, _)| *known == key);
        }
    }

    pub(crate) fn get(&self, key: u64) -> Option<T> {
        let places = self.0.get()?;
        match &*place(places, key).lock() {
            Some((known, name)) if *known == key => Some(name.clone()),
            _ => None,
        }
    }
}

fn place<T>(places: &[Place<T>], key: u64) -> &Place<T> {
    &places[(key >> 48) as usize % places.len()]
}
