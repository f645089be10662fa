//! The names and spellings that `rust`, `sql` and `orm` all recognize.

pub(crate) mod counters;
pub(crate) mod drivers;
pub(crate) mod signs;
