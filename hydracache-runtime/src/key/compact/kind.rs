//! The kinds of the values in a compact key.

/// What a value is. Two values of different kinds are different, even if their words are equal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::key) struct Kind(pub(super) u8);

impl Kind {
    pub(in crate::key) const NUMBER: Self = Self(1);
    pub(in crate::key) const NEGATIVE: Self = Self(2);
    pub(in crate::key) const WIDE: Self = Self(3);
    pub(in crate::key) const WIDE_NEGATIVE: Self = Self(4);
    pub(in crate::key) const TRUE: Self = Self(5);
    pub(in crate::key) const FALSE: Self = Self(6);
    pub(in crate::key) const CHAR: Self = Self(7);
    pub(in crate::key) const IPV4: Self = Self(8);
    pub(in crate::key) const IPV6: Self = Self(9);
    #[cfg(feature = "uuid")]
    pub(in crate::key) const UUID: Self = Self(10);
    #[cfg(feature = "chrono")]
    pub(in crate::key) const DATE: Self = Self(11);
    #[cfg(feature = "chrono")]
    pub(in crate::key) const TIME: Self = Self(12);
    #[cfg(feature = "chrono")]
    pub(in crate::key) const DATE_TIME: Self = Self(13);
    /// Those of the crate `time` have another text.
    #[cfg(feature = "time")]
    pub(in crate::key) const DATE_OF_TIME: Self = Self(14);
    #[cfg(feature = "time")]
    pub(in crate::key) const TIME_OF_TIME: Self = Self(15);
    #[cfg(feature = "time")]
    pub(in crate::key) const DATE_TIME_OF_TIME: Self = Self(16);
    #[cfg(feature = "jiff")]
    pub(in crate::key) const DATE_OF_JIFF: Self = Self(17);
    #[cfg(feature = "jiff")]
    pub(in crate::key) const TIME_OF_JIFF: Self = Self(18);
    #[cfg(feature = "jiff")]
    pub(in crate::key) const DATE_TIME_OF_JIFF: Self = Self(19);
    /// The marks between and before values, see `segment.rs`.
    pub(in crate::key) const NONE: Self = Self(20);
    pub(in crate::key) const SOME: Self = Self(21);
    pub(in crate::key) const NEXT: Self = Self(22);
    /// A segment without values.
    pub(super) const EMPTY: Self = Self(23);
    pub(in crate::key) const F32: Self = Self(24);
    pub(in crate::key) const F64: Self = Self(25);
    /// A byte of a path that is not UTF-8.
    pub(in crate::key) const BYTE: Self = Self(26);
    pub(in crate::key) const DURATION: Self = Self(27);
    pub(in crate::key) const SOCKET_V4: Self = Self(28);
    pub(in crate::key) const SOCKET_V6: Self = Self(29);
    /// The id of a type.
    pub(in crate::key) const TYPE: Self = Self(30);
    /// The kinds of earlier values are in a word. The next byte says in which.
    pub(super) const EARLIER: Self = Self(31);
    /// An empty string. Longer ones follow, up to [`MAX_TEXT`](super::MAX_TEXT).
    pub(super) const TEXT: u8 = 32;
    /// Tells the next list from a slice with the same values: it is a set or a map, whose text is sorted, or
    /// its fingerprint is that of other elements than integers. This is the first kind after those of
    /// strings.
    pub(in crate::key) const OTHER_LIST: Self = Self(121);
    #[cfg(feature = "jiff")]
    pub(in crate::key) const TIMESTAMP_OF_JIFF: Self = Self(122);
    #[cfg(feature = "jiff")]
    pub(in crate::key) const DURATION_OF_JIFF: Self = Self(123);
    /// Long values, by their fingerprints.
    pub(super) const LONG_TEXT: Self = Self(124);
    pub(in crate::key) const BYTES: Self = Self(125);
    pub(in crate::key) const NUMBERS: Self = Self(126);
    pub(in crate::key) const SIGNED_NUMBERS: Self = Self(127);
    /// These two follow [`OTHER_LIST`](Self::OTHER_LIST), which no list of integers does.
    #[cfg(feature = "uuid")]
    pub(in crate::key) const UUIDS: Self = Self::NUMBERS;
    pub(in crate::key) const ELEMENTS: Self = Self::SIGNED_NUMBERS;

    /// The bit of the last value of a segment. Without it, `("a", "bc")` and `("ab", "c")` could be equal for
    /// types that write a varying number of values.
    pub(super) const LAST: u64 = 0x80;
}
