//! Floating-point numbers in keys. Numbers with different bits have different keys, because a function may
//! tell them apart: `0.0` from `-0.0`, and one `NaN` from another.

use std::fmt::Display;

use super::compact::Kind;
use super::{KeySegment, SegmentWriter};

macro_rules! floats {
    ($($t:ty => $kind:expr),*) => {$(
        impl KeySegment for $t {
            const MAY_BEGIN_WITH_MARK: bool = false;

            #[inline]
            fn write_segment(&self, out: &mut SegmentWriter<'_>) {
                let bits = u64::from(self.to_bits());
                out.value($kind, [bits], |out| write_float(self, self.is_nan().then_some(bits), out));
            }
        }
    )*};
}
floats!(f32 => Kind::F32, f64 => Kind::F64);

/// Writes the text of a number. `Display` gives the fewest digits that parse to the same bits. It prints
/// every `NaN` alike, so that is written by its bits.
#[inline(never)]
fn write_float(number: &impl Display, bits_of_nan: Option<u64>, out: &mut SegmentWriter<'_>) {
    match bits_of_nan {
        None => out.formatted(format_args!("{number}")),
        Some(bits) => out.formatted(format_args!("NaN.{bits:x}")),
    }
}
