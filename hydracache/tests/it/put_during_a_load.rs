//! A load that stores nothing removes an older value, but not that of a `put` during the load.

use std::cell::RefCell;

use hydracache::cached;
use serde::{Deserialize, Serialize, Serializer};

use crate::support::{Desk, isolated, poll_once};

thread_local! {
    static INSIDE_PUT: RefCell<Option<Box<dyn FnOnce()>>> = RefCell::default();
}

/// Weighing this value runs [`INSIDE_PUT`], after the `put` has taken its stamp and before it stores.
#[derive(Debug, Clone, PartialEq, Deserialize)]
struct Name(u8);

impl Serialize for Name {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        if let Some(work) = INSIDE_PUT.take() {
            work();
        }
        to.serialize_u8(self.0)
    }
}

#[cached(skip(desk), none = "skip", max_bytes = "1MiB", ttl = "1h", stale_on_error = "1h")]
async fn name(desk: Desk) -> Result<Option<Name>, crate::support::Down> {
    desk.load(&[]).await.map(|()| None)
}

#[tokio::test]
async fn a_load_that_begins_inside_a_put_leaves_its_value() {
    isolated(async {
        let desk = Desk::closed();
        let (begun, load) = std::sync::mpsc::channel();
        let mut call = Box::pin(name(desk.clone()));
        INSIDE_PUT.set(Some(Box::new(move || {
            assert!(poll_once(&mut call).is_pending());
            begun.send(call).unwrap();
        })));
        name::put(Some(Name(1))).local().unwrap();
        desk.open(1);
        assert_eq!(load.try_recv().unwrap().await, Ok(None));
        assert_eq!(name::peek(), Some(Some(Name(1))));
    })
    .await;
}

#[tokio::test]
async fn a_load_after_a_put_still_removes_its_value() {
    isolated(async {
        let desk = Desk::closed();
        name::put(Some(Name(1))).local().unwrap();
        name::expire().fire();
        let mut call = Box::pin(name(desk.clone()));
        assert!(poll_once(&mut call).is_pending());
        name::expire().fire();
        desk.open(2);
        assert_eq!(call.await, Ok(None));
        desk.fail(true);
        assert!(name(desk).await.is_err(), "a deleted row is no fallback");
    })
    .await;
}
