//! The audit of a value that another process has loaded.

use hydracache::{Runtime, Source};

use super::pages::{even_row, version};

/// Reads two rows that are cached `elsewhere`, of which one has changed. Returns the message of the audit.
pub(super) async fn finding(reader: &Runtime, folder: &str, rows: [u64; 2], elsewhere: Source) -> String {
    let read = |row| {
        let folder = folder.to_owned();
        tokio::spawn(reader.scope(async move { even_row::fetch(folder, row).await.source }))
    };
    let counts = || reader.default_cache().audit_report().map(|report| (report.checked, report.outdated));
    assert_eq!(read(rows[0]).await.unwrap(), elsewhere);
    assert_eq!(counts(), Some((1, 0)));
    version(folder, rows[1]).bump();
    let message: String = *read(rows[1]).await.unwrap_err().into_panic().downcast().unwrap();
    assert_eq!(counts(), Some((2, 1)));
    assert!(message.contains("value.1: cached 0, source 1"), "{message}");
    assert!(message.contains("#[invalidates(even_row(folder, id))]"), "{message}");
    message
}
