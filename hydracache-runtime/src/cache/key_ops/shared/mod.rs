//! The operations that need the `sharing` feature: on bytes, and on the second tier.

mod encoded;
mod tier;

pub(crate) use tier::enable_tier_reads;
