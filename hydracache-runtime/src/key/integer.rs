//! Integers as segments of a key.

use std::fmt::NumBuffer;
use std::num;
use std::sync::LazyLock;

use super::byte_list::ByteTexts;
use super::bytes::halves;
use super::compact::{Kind, MAX_ELEMENTS};
use super::{KeySegment, SegmentWriter, fingerprint};

/// An integer of up to 64 bits.
trait Word: Copy + KeySegment {
    /// The kind of a long list. The words alone would not tell `-1` from `u64::MAX`.
    const LIST: Kind;

    /// Extends the integer to 64 bits.
    fn word(self) -> u64;

    fn with_digits(self, write: impl FnOnce(&str));
}

macro_rules! integers {
    ($($($t:ty),* => $kind:expr, $list:expr, $write_long_list:path;)*) => {$($(
        impl Word for $t {
            const LIST: Kind = $list;

            #[allow(
                clippy::cast_lossless,
                clippy::cast_sign_loss,
                clippy::cast_possible_truncation,
                clippy::inline_always,
                reason = "it only extends a type of at most 64 bits"
            )]
            #[inline(always)]
            fn word(self) -> u64 {
                self as u64
            }

            #[inline]
            fn with_digits(self, write: impl FnOnce(&str)) {
                write(self.format_into(&mut NumBuffer::new()));
            }
        }

        impl KeySegment for $t {
            const IS_PLAIN: bool = true;
            const MAY_BEGIN_WITH_MARK: bool = false;
            const IS_BYTE: bool = matches!($list, Kind::BYTES);

            #[inline]
            fn write_segment(&self, out: &mut SegmentWriter<'_>) {
                out.value($kind(*self), [self.word()], |out| write_digits(*self, out));
            }

            #[inline]
            fn write_segment_list(values: &[Self], out: &mut SegmentWriter<'_>) {
                if values.len() <= MAX_ELEMENTS {
                    out.list(values.iter());
                } else {
                    $write_long_list(values, out);
                }
            }
        }
    )*)*};
}
integers! {
    u8 => |_| Kind::NUMBER, Kind::BYTES, write_bytes;
    u16, u32, u64, usize => |_| Kind::NUMBER, Kind::NUMBERS, write_numbers;
    i8, i16, i32, i64, isize => signed, Kind::SIGNED_NUMBERS, write_numbers;
}

/// Not inlined, so that the rest of `write_segment` always is. A hit needs no text.
#[inline(never)]
fn write_digits(number: impl Word, out: &mut SegmentWriter<'_>) {
    number.with_digits(|digits| out.raw(digits));
}

/// Writes a list that is too long for a compact key, which gets its fingerprint instead. The text is that of
/// any other list.
#[inline(never)]
fn write_numbers<T: Word>(numbers: &[T], out: &mut SegmentWriter<'_>) {
    let elements = |out: &mut SegmentWriter<'_>| {
        for &number in numbers {
            number.with_digits(|digits| out.raw_element(digits));
        }
    };
    out.long_list(T::LIST, || fingerprint::of_list(numbers, |number| number.word().to_le_bytes()), elements);
}

/// As [`write_numbers`], with the text of each byte from a table.
fn write_bytes(bytes: &[u8], out: &mut SegmentWriter<'_>) {
    static TEXTS: LazyLock<ByteTexts> =
        LazyLock::new(|| ByteTexts::new(|byte, text| SegmentWriter::heap(text).element(byte)));
    out.long_list(
        u8::LIST,
        || fingerprint::of_bytes(bytes),
        |out| TEXTS.write(bytes, |piece| out.raw(piece)),
    );
}

/// The kind of a signed integer.
#[inline]
fn signed<T: Default + PartialOrd>(value: T) -> Kind {
    if value < T::default() { Kind::NEGATIVE } else { Kind::NUMBER }
}

impl KeySegment for u128 {
    const IS_PLAIN: bool = true;
    const MAY_BEGIN_WITH_MARK: bool = false;

    fn write_segment(&self, out: &mut SegmentWriter<'_>) {
        out.value(Kind::WIDE, halves(*self), |out| out.raw(self.format_into(&mut NumBuffer::new())));
    }
}

impl KeySegment for i128 {
    const IS_PLAIN: bool = true;
    const MAY_BEGIN_WITH_MARK: bool = false;

    fn write_segment(&self, out: &mut SegmentWriter<'_>) {
        let kind = if *self < 0 { Kind::WIDE_NEGATIVE } else { Kind::WIDE };
        out.value(kind, halves(self.cast_unsigned()), |out| out.raw(self.format_into(&mut NumBuffer::new())));
    }
}

macro_rules! non_zero {
    ($($t:ident),*) => {$(
        impl KeySegment for num::$t {
            const IS_PLAIN: bool = true;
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
