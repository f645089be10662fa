//! A short recursion would spend most of its time on allocating, so a thread keeps a few empty tables.

use super::borrowed::Borrowed;
use super::table::{AnyTable, Table};
use crate::key::StoredKey;
use crate::output::Value;

const MOST_TABLES: usize = 4;

/// Roughly in the order of their last use. They have no entries, so dropping one runs none of the user's
/// code.
pub(super) struct SpareTables(Vec<AnyTable>);

impl SpareTables {
    pub(super) const NONE: Self = Self(Vec::new());

    #[inline]
    pub(super) fn keep(&mut self, empty: AnyTable) {
        if self.0.len() == MOST_TABLES {
            self.0.remove(0);
        }
        self.0.push(empty);
    }

    /// Takes a table of the function `I`, and gives it a new context.
    #[inline(always)]
    pub(super) fn take<I: 'static, K: StoredKey, V: Value, const N: usize>(
        &mut self,
        context: &[Borrowed; N],
    ) -> Option<AnyTable> {
        for (index, table) in self.0.iter_mut().enumerate().rev() {
            if Table::<I, K, V, N>::reassign(table, context) {
                return Some(self.0.swap_remove(index));
            }
        }
        None
    }
}
