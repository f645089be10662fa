//! The expression of `max_capacity` or `max_bytes`.

/// The types that a size may have.
#[diagnostic::on_unimplemented(
    message = "a size must be a `usize`, `u64` or `u32`, and not `{Self}`",
    label = "convert it, or give a number its type, as in `64_usize`"
)]
pub trait Amount: TryInto<u64> {}

impl Amount for usize {}
impl Amount for u64 {}
impl Amount for u32 {}

/// A number of entries or bytes.
pub fn amount(number: impl Amount) -> u64 {
    number.try_into().unwrap_or(u64::MAX)
}
