//! Integers as segments of a key.

use std::num;
use std::sync::LazyLock;

use super::byte_list::ByteTexts;
use super::compact::{Kind, MAX_ELEMENTS};
use super::{KeySegment, SegmentWriter};

macro_rules! integers {
    ($($t:ty => $kind:expr $(=> $write_list:path)?),*) => {$(
        impl KeySegment for $t {
            const MAY_BEGIN_WITH_MARK: bool = false;

            #[inline]
            fn write_segment(&self, out: &mut SegmentWriter<'_>) {
                // Integers of all types are extended to 64 bits. A negative one has a kind of its own.
                #[allow(
                    clippy::cast_lossless,
                    clippy::cast_sign_loss,
                    clippy::cast_possible_truncation,
                    reason = "no type of this list has more than 64 bits"
                )]
                let word = *self as u64;
                out.value($kind(*self), [word], |out| out.raw(itoa::Buffer::new().format(*self)));
            }

            $(fn write_segment_list(values: &[Self], out: &mut SegmentWriter<'_>) {
                $write_list(values, out);
            })?
        }
    )*};
}
integers! {
    u8 => |_| Kind::NUMBER => write_bytes,
    u16 => |_| Kind::NUMBER, u32 => |_| Kind::NUMBER, u64 => |_| Kind::NUMBER, usize => |_| Kind::NUMBER,
    i8 => signed, i16 => signed, i32 => signed, i64 => signed, isize => signed
}

fn write_bytes(bytes: &[u8], out: &mut SegmentWriter<'_>) {
    static TEXTS: LazyLock<ByteTexts> =
        LazyLock::new(|| ByteTexts::new(|byte, text| SegmentWriter::heap(text).element(byte)));
    if bytes.len() <= MAX_ELEMENTS {
        out.list(bytes.iter());
    } else if out.wants_list(bytes.len()) {
        TEXTS.write(bytes, |piece| out.raw(piece));
        out.end_list();
    }
}

/// The kind of a signed integer.
#[inline]
fn signed<T: Default + PartialOrd>(value: T) -> Kind {
    if value < T::default() { Kind::NEGATIVE } else { Kind::NUMBER }
}

/// The two halves of a number.
#[inline]
pub(super) fn halves(number: u128) -> [u64; 2] {
    #[allow(clippy::cast_possible_truncation, reason = "these are the lower 64 bits")]
    let low = number as u64;
    #[allow(clippy::cast_possible_truncation, reason = "these are the upper 64 bits")]
    let high = (number >> 64) as u64;
    [low, high]
}

impl KeySegment for u128 {
    const MAY_BEGIN_WITH_MARK: bool = false;

    fn write_segment(&self, out: &mut SegmentWriter<'_>) {
        out.value(Kind::WIDE, halves(*self), |out| out.raw(itoa::Buffer::new().format(*self)));
    }
}

impl KeySegment for i128 {
    const MAY_BEGIN_WITH_MARK: bool = false;

    fn write_segment(&self, out: &mut SegmentWriter<'_>) {
        let kind = if *self < 0 { Kind::WIDE_NEGATIVE } else { Kind::WIDE };
        out.value(kind, halves(self.cast_unsigned()), |out| out.raw(itoa::Buffer::new().format(*self)));
    }
}

macro_rules! non_zero {
    ($($t:ident),*) => {$(
        impl KeySegment for num::$t {
            const MAY_BEGIN_WITH_MARK: bool = false;

            #[inline]
            fn write_segment(&self, out: &mut SegmentWriter<'_>) {
                self.get().write_segment(out);
            }
        }
    )*};
}
non_zero!(
    NonZeroU8,
    NonZeroU16,
    NonZeroU32,
    NonZeroU64,
    NonZeroU128,
    NonZeroUsize,
    NonZeroI8,
    NonZeroI16,
    NonZeroI32,
    NonZeroI64,
    NonZeroI128,
    NonZeroIsize
);
