#![deny(deprecated)]

use hydracache::{cache_put, cached, invalidates};

#[derive(Clone)]
struct Page {
    id: u64,
    revision: u64,
}

#[cached(tags = ["page:{id}"])]
fn page(id: u64) -> Option<Page> {
    None
}

impl Page {
    #[invalidates(tags = ["page:{self.id}"])]
    async fn by_tag(&mut self) {
        self.id = 7;
    }
}

#[invalidates(page(row.id))]
fn by_entry(mut row: Page) {
    (row.id, row.revision) = (7, 1);
    drop(row);
}

#[invalidates(for row in rows.iter() { tags = ["page:{row.id}"] })]
fn in_a_loop(rows: &mut [Page]) {
    for row in rows {
        row.id = 7;
    }
}

#[cache_put(page(row.id))]
fn stored(row: &mut Page) -> Option<Page> {
    row.id = 7;
    Some(row.clone())
}

#[async_trait::async_trait]
trait Insert {
    async fn insert(&mut self);
}

#[async_trait::async_trait]
impl Insert for Page {
    #[invalidates(page(self.id))]
    async fn insert(&mut self) {
        self.id = 7;
    }
}

fn main() {}
