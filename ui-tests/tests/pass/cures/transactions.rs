//! The cures that errors about transactions name.

use hydracache::writes::{AtCommit, CommitList};
use hydracache::{cached, invalidates};

struct Transaction<'a>(CommitList, &'a str);

impl AtCommit for Transaction<'_> {
    fn commit_list(&self) -> &CommitList {
        &self.0
    }
}

#[cached]
async fn get_user(id: u64) -> u64 {
    id
}

#[invalidates(get_user(id), at = commit(tx))]
async fn at_the_commit(tx: &mut Transaction<'_>, id: u64) {
    let _ = (tx.1, id);
}

#[invalidates(get_user(id), at = "always")]
async fn commits_itself(tx: Transaction<'_>, id: u64) {
    drop(tx);
    let _ = id;
}
