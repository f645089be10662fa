//! Subscriptions to the events of a cache.

use std::sync::{Arc, Mutex};

use anyhow::Result;
use hydracache::HydraCache;
use hydracache::event::{CacheEventKind, CacheEvents};

use crate::document::{Channel, Step};
use crate::kit::lock;

#[derive(Default)]
pub(super) struct Listener {
    heard: Arc<Mutex<Vec<CacheEventKind>>>,
    events: Option<CacheEvents>,
    /// Dropping it unregisters the callback.
    callback: Option<Box<dyn Send>>,
}

impl Listener {
    pub(super) fn start(cache: &HydraCache, step: &Step) -> Self {
        let mut listener = Self::default();
        match (step.to, &step.tag) {
            (Some(Channel::Callback), _) => {
                let heard = Arc::clone(&listener.heard);
                listener.callback =
                    Some(Box::new(cache.on_mutation(move |event| lock(&heard).push(event.kind()))));
            }
            (Some(Channel::Mutations), _) => listener.events = Some(cache.subscribe_mutations()),
            (Some(Channel::Access), _) => listener.events = Some(cache.subscribe_access()),
            (None, Some(tag)) => listener.events = Some(cache.subscribe_tag(tag)),
            (None, None) => listener.events = Some(cache.subscribe_key(step.key())),
        }
        listener
    }

    /// The kinds of all events so far, such as `Stored Hit`.
    pub(super) fn heard(&mut self) -> Result<String> {
        let mut heard = lock(&self.heard);
        while let Some(event) = self.events.as_mut().map_or(Ok(None), CacheEvents::try_recv)? {
            heard.push(event.kind());
        }
        Ok(heard.iter().map(|kind| format!("{kind:?}")).collect::<Vec<_>>().join(" "))
    }
}
