use std::io::{self, Write};

use hydracache::{cache_put, cached, invalidates};

type BoxStream<'a, T> = &'a [T];

#[cached]
fn heat() -> u64 {
    1
}

#[invalidates(heat())]
async fn stream() -> io::Result<BoxStream<'static, u64>> {
    Ok(&[])
}

#[invalidates(heat())]
fn iterator() -> impl Iterator<Item = u64> {
    0..3
}

#[invalidates(heat())]
fn writer() -> io::Result<Box<dyn Write + Send>> {
    Ok(Box::new(io::sink()))
}

#[cache_put(heat() = 2)]
fn closure() -> impl FnOnce() {
    || {}
}

fn main() {}
