//! Private `&mut self` writes, which the attributes ask whether they are a connection.

#![deny(warnings)]

use std::pin::Pin;
use std::sync::Mutex;

use hydracache::prelude::*;

#[cached]
fn basket(user: u64) -> u64 {
    user
}

async fn save() {}

struct Till(Mutex<u64>);

impl Till {
    fn user(&mut self) -> u64 {
        *self.0.try_lock().expect("the target has released the lock")
    }

    #[invalidates(basket(*self.0.lock().expect("no panic")))]
    async fn add(&mut self) -> u64 {
        self.user()
    }

    #[cache_put(basket(*self.0.lock().expect("no panic")))]
    fn put(&mut self) -> u64 {
        self.user()
    }

    /// The path does not use the receiver, so the future may outlive it.
    #[invalidates(basket(7))]
    fn detached(&mut self) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        Box::pin(async move { self::save().await })
    }
}

fn is_send<T: Send>(value: T) -> T {
    value
}

#[hydracache::test]
async fn runs() {
    basket(0);
    let mut till = Till(Mutex::new(7));
    assert_eq!((till.put(), basket::peek(7)), (7, Some(7)));
    assert_eq!((is_send(till.add()).await, basket::peek(7)), (7, None));
    till.put();
    till.detached().await;
    assert_eq!(basket::peek(7), None);
}
