//! A pool of sqlx with one connection to SQLite, which SeaORM has too.

use std::sync::mpsc;

use tokio::sync::oneshot;

use super::SqlitePool;

/// Drops the write while SQLite changes its first row. The statement still finishes.
pub async fn cancel(pool: &SqlitePool, write: impl Future) {
    let (has_begun, begun) = oneshot::channel();
    let (resume, resumed) = mpsc::channel::<()>();
    let mut has_begun = Some(has_begun);
    pool.acquire().await.unwrap().lock_handle().await.unwrap().set_update_hook(move |_| {
        if let Some(has_begun) = has_begun.take() {
            _ = has_begun.send(());
            _ = resumed.recv();
        }
    });
    tokio::select! {
        _ = begun => {}
        _ = write => panic!("the first arguments of a write must change a row"),
    }
    drop(resume);
    pool.acquire().await.unwrap().lock_handle().await.unwrap().remove_update_hook();
}
