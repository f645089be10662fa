//! Which dependency invalidated the last value of a key.

use std::sync::OnceLock;

use crate::nested::Name;
use crate::sync::PlainMutex;

/// Keys with the same remainder replace each other.
const PLACES: u16 = 4_096;

type Place = PlainMutex<Option<(u64, Name)>>;

/// By the hash of the key. Takes no memory in a cache without nested calls.
#[derive(Debug, Default)]
pub(crate) struct Broken(OnceLock<Box<[Place]>>);

impl Broken {
    /// Records why a value is gone. `None` if no dependency was the reason.
    pub(crate) fn record(&self, key: u64, name: Option<Name>) {
        if let Some(name) = name {
            *place(self.0.get_or_init(|| (0..PLACES).map(|_| Place::default()).collect()), key).lock() =
                Some((key, name));
        } else if let Some(places) = self.0.get() {
            place(places, key).lock().take_if(|(known, _)| *known == key);
        }
    }

    pub(crate) fn get(&self, key: u64) -> Option<Name> {
        place(self.0.get()?, key)
            .lock()
            .as_ref()
            .filter(|(known, _)| *known == key)
            .map(|(_, name)| name.clone())
    }
}

fn place(places: &[Place], key: u64) -> &Place {
    &places[(key >> 48) as usize % places.len()]
}
