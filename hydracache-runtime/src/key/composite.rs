//! Key segments for the ranges, wrappers and enums of the standard library. They are written as
//! `#[derive(KeySegment)]` would write them.

use std::cmp::{Ordering, Reverse};
use std::marker::PhantomData;
use std::num::{Saturating, Wrapping};
use std::ops::{Bound, Range, RangeBounds, RangeFrom, RangeFull, RangeInclusive, RangeTo, RangeToInclusive};

use super::{KeySegment, SegmentWriter};

/// Types that are written like their only field.
macro_rules! wrappers {
    ($($t:ident . $field:tt),*) => {$(
        impl<T: KeySegment> KeySegment for $t<T> {
            const MAY_BEGIN_WITH_MARK: bool = T::MAY_BEGIN_WITH_MARK;

            #[inline]
            fn write_segment(&self, out: &mut SegmentWriter<'_>) {
                self.$field.write_segment(out);
            }
        }
    )*};
}
wrappers!(Wrapping.0, Saturating.0, Reverse.0, RangeFrom.start, RangeTo.end, RangeToInclusive.end);

impl<T: KeySegment> KeySegment for Range<T> {
    fn write_segment(&self, out: &mut SegmentWriter<'_>) {
        (&self.start, &self.end).write_segment(out);
    }
}

impl<T: KeySegment> KeySegment for RangeInclusive<T> {
    fn write_segment(&self, out: &mut SegmentWriter<'_>) {
        // Only the bound shows whether an iteration has used the range up.
        (self.start(), self.end_bound()).write_segment(out);
    }
}

impl KeySegment for RangeFull {
    const MAY_BEGIN_WITH_MARK: bool = false;

    fn write_segment(&self, _: &mut SegmentWriter<'_>) {}
}

impl<T: ?Sized> KeySegment for PhantomData<T> {
    const MAY_BEGIN_WITH_MARK: bool = false;

    fn write_segment(&self, _: &mut SegmentWriter<'_>) {}
}

impl<T: KeySegment> KeySegment for Bound<T> {
    fn write_segment(&self, out: &mut SegmentWriter<'_>) {
        match self {
            Self::Included(value) => ("Included", value).write_segment(out),
            Self::Excluded(value) => ("Excluded", value).write_segment(out),
            Self::Unbounded => out.text("Unbounded"),
        }
    }
}

impl<T: KeySegment, E: KeySegment> KeySegment for Result<T, E> {
    fn write_segment(&self, out: &mut SegmentWriter<'_>) {
        match self {
            Ok(value) => ("Ok", value).write_segment(out),
            Err(error) => ("Err", error).write_segment(out),
        }
    }
}

impl KeySegment for Ordering {
    fn write_segment(&self, out: &mut SegmentWriter<'_>) {
        out.text(match self {
            Self::Less => "Less",
            Self::Equal => "Equal",
            Self::Greater => "Greater",
        });
    }
}
