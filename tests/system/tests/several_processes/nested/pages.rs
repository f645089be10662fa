//! A page is made of two sections, and a section of two rows. Only the rows have tags.

use std::time::Duration;

use hydracache::{HydraCache, cached};

use super::counter::Counter;

pub(super) const PAGES: u64 = 6;
pub(super) const ROWS: u64 = 2 * PAGES;

/// An id and its version.
type Row = (u64, u64);

#[cached(name = "nested.page", loader)]
pub(super) async fn page(folder: String, id: u64) -> Vec<Row> {
    let rows = [section(folder.clone(), id).await, section(folder, (id + 1) % PAGES).await].concat();
    linger(rows[0].1 + rows[3].1).await;
    rows
}

pub(super) fn rows_of_page(id: u64) -> [u64; 4] {
    [0, 1, 2, 3].map(|at| (2 * id + at) % ROWS)
}

#[cached(name = "nested.section", loader)]
async fn section(folder: String, id: u64) -> [Row; 2] {
    let rows = [even_row(folder.clone(), 2 * id).await, odd_row(folder, 2 * id + 1).await];
    linger(rows[0].1 + rows[1].1).await;
    rows
}

#[cached(name = "nested.even", tags = ["row:{id}"], loader)]
pub(super) async fn even_row(folder: String, id: u64) -> Row {
    select(&folder, id).await
}

#[cached(name = "nested.odd", tags = |row| [format!("row:{}", row.0)], loader)]
async fn odd_row(folder: String, id: u64) -> Row {
    select(&folder, id).await
}

async fn select(folder: &str, id: u64) -> Row {
    let version = version(folder, id).get();
    linger(version).await;
    (id, version)
}

pub(super) fn version(folder: &str, row: u64) -> Counter {
    Counter::new(folder, &format!("version-{row}"))
}

/// Lets some loads last longer than a whole invalidation.
async fn linger(number: u64) {
    if number.is_multiple_of(5) {
        tokio::time::sleep(Duration::from_millis(2)).await;
    } else {
        tokio::task::yield_now().await;
    }
}

/// Returns whether the invalidation was confirmed.
pub(super) async fn invalidate(cache: &HydraCache, folder: &str, row: u64, by_tag: bool) -> bool {
    match (by_tag, row % 2) {
        (true, _) => cache.invalidate_tag(format!("row:{row}")).await.is_ok(),
        (false, 0) => even_row::invalidate(folder.to_owned(), row).await.is_ok(),
        (false, _) => odd_row::invalidate(folder.to_owned(), row).await.is_ok(),
    }
}
