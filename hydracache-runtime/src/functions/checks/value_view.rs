//! Looks for an entity in a value whose type hides it.

use std::fmt::Debug;
use std::sync::{Condvar, Mutex};
use std::time::Duration;

use crate::audit::View;
use crate::base::sync::{Arc, start_thread};
use crate::entry::Entry;
use crate::entry::content::AnyValue;
use crate::entry::encoding::structs_in;
use crate::functions::entity::EntityDescriptor;

/// How long one caller of a function waits for a value to show its parts.
const PATIENCE: Duration = Duration::from_secs(1);

/// How a value shows its parts.
#[derive(Debug, Clone, Copy)]
pub enum ValueView {
    /// By `Debug`.
    Printed(fn(&AnyValue) -> &dyn Debug),
    /// By `Serialize`.
    Serialized(fn(&AnyValue) -> &dyn erased_serde::Serialize),
}

impl ValueView {
    /// The parts of the value of an entry. `None` if there are no threads, or if the value does not answer in
    /// time.
    ///
    /// The program may never call `Debug` or `Serialize` itself, and they may take a lock that the caller
    /// holds. So they run on another thread, and the caller waits only for [`PATIENCE`].
    pub(in crate::functions) fn parts_of(self, entry: &Arc<Entry>) -> Option<Parts> {
        let entry = Arc::clone(entry);
        // A channel would park the caller, and could swallow the wake-up of an executor that parks too.
        let answer = Arc::new((Mutex::new(None), Condvar::new()));
        let of_thread = Arc::clone(&answer);
        let work = move || {
            let parts = self.read(entry.value());
            // The entry is dropped before the caller goes on, so that this thread does not keep the value
            // alive.
            drop(entry);
            let (slot, is_filled) = &*of_thread;
            if let Ok(mut slot) = slot.lock() {
                *slot = Some(parts);
            }
            is_filled.notify_one();
        };
        start_thread("hydracache-rows", Box::new(work)).ok()?;
        let (slot, is_filled) = &*answer;
        let slot = slot.lock().ok()?;
        let (mut slot, _) = is_filled.wait_timeout_while(slot, PATIENCE, |slot| slot.is_none()).ok()?;
        slot.take()
    }

    fn read(self, value: &AnyValue) -> Parts {
        match self {
            Self::Printed(printed) => Parts::Printed(View::printed(printed(value))),
            Self::Serialized(serialized) => Parts::Structs(structs_in(serialized(value))),
        }
    }
}

/// What one value has shown.
pub(in crate::functions) enum Parts {
    /// `None` if the text is too large, or `Debug` has panicked.
    Printed(Option<View>),
    /// The name of each struct in the value, with the number of its fields.
    Structs(Vec<(&'static str, usize)>),
}

impl Parts {
    /// Whether the value has a row of the entity. Another type may have the same name, so the fields must fit
    /// too.
    pub(in crate::functions) fn contain(&self, entity: &EntityDescriptor) -> bool {
        let name = entity.type_name();
        let fields = entity.facts.fields;
        match self {
            Self::Printed(view) => view.as_ref().is_some_and(|view| view.has_struct(name, fields)),
            Self::Structs(structs) => structs.contains(&(name, fields.len())),
        }
    }
}
