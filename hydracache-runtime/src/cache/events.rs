//! Subscriptions to the events of a cache.

use super::HydraCache;
use crate::event::{CacheEvent, CacheEvents, EventListener, Filter, ListenerHandle};

/// # Listen to events
impl HydraCache {
    /// Subscribes to all events from now on.
    ///
    /// Events of reads and loads are only sent if
    /// [`enable_access_events`](crate::LocalBuilder::enable_access_events) is set.
    ///
    /// ```
    /// # mod hydracache { pub use {hydracache_runtime as event, hydracache_runtime::*}; }
    /// # async fn example() -> hydracache_runtime::CacheResult<()> {
    /// use hydracache::event::CacheEventRecvError;
    /// use hydracache::{CacheOptions, HydraCache};
    ///
    /// let cache = HydraCache::local().build();
    /// let mut events = cache.subscribe();
    /// cache.put("user:42", "Ada".to_owned(), CacheOptions::new().tag("users")).await?;
    /// match events.recv().await {
    ///     Ok(event) => println!("{:?} of {:?}", event.kind(), event.key()),
    ///     Err(CacheEventRecvError::Lagged(missed)) => println!("{missed} events were lost"),
    ///     Err(_) => println!("the cache was dropped"),
    /// }
    /// drop(cache);
    /// assert!(events.next_event().await.is_none());
    /// # Ok(())
    /// # }
    /// ```
    pub fn subscribe(&self) -> CacheEvents {
        self.events(Filter::all())
    }

    /// Calls `listener` for each change, on its own thread, until the handle is dropped.
    ///
    /// ```
    /// # mod hydracache { pub use {hydracache_runtime as event, hydracache_runtime::*}; }
    /// # async fn example() -> hydracache_runtime::CacheResult<()> {
    /// use hydracache::event::CacheEventKind;
    /// use hydracache::{CacheOptions, HydraCache};
    ///
    /// let cache = HydraCache::local().build();
    /// let (send, received) = std::sync::mpsc::channel();
    /// let listener = cache.on_mutation(move |event| {
    ///     let _ = send.send(event.kind());
    /// });
    /// cache.put("user:42", 42_u64, CacheOptions::new()).await?;
    /// listener.unsubscribe();
    /// assert_eq!(received.iter().collect::<Vec<_>>(), [CacheEventKind::Stored]);
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "eviction_listener")]
    pub fn on_mutation(&self, listener: impl FnMut(&CacheEvent) + Send + 'static) -> ListenerHandle {
        self.engine.reporter().listen(Filter::mutations(), listener)
    }

    /// Calls `listener` for every event, on its own thread, until the handle is dropped.
    pub fn add_listener(&self, listener: impl EventListener) -> ListenerHandle {
        self.engine.reporter().listen(Filter::all(), listener)
    }

    pub(crate) fn events(&self, filter: Filter) -> CacheEvents {
        self.engine.reporter().subscribe(filter)
    }
}
