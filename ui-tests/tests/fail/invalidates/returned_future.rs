use std::future::{Ready, ready};
use std::pin::Pin;

use hydracache::{cache_put, cached, invalidates};

#[cached]
fn heat() -> u64 {
    1
}

#[invalidates(heat())]
fn has_another_trait() -> impl Future<Output = ()> + Clone {
    ready(())
}

#[invalidates(heat())]
fn has_a_name() -> Ready<()> {
    ready(())
}

#[invalidates(heat())]
fn is_optional() -> Option<Pin<Box<dyn Future<Output = ()>>>> {
    None
}

#[cache_put(heat() = 2)]
fn is_in_a_result() -> Result<impl Future<Output = ()>, ()> {
    Ok(ready(()))
}

fn main() {}
