//! How an announcement is written. Other releases depend on these spellings.
//!
//! | tag in a message | means |
//! |---|---|
//! | `%pause:o:ID:LEASE:TARGET` | the write is open for `LEASE` more milliseconds, and has this target |
//! | `%pause:c:ID` | the write is closed |
//!
//! To 0.2.0 both are pauses of an unknown kind, which it drops. Any other tag would invalidate its values
//! that depend on every tag.
//!
//! A target is `e` (exact) or `w` (wide), a letter for its kind, and its text, as in `e:t:user:7`. A second
//! tier stores them one after the other, each with its length and a space before it.

use std::time::Duration;

use crate::engine::Reach;
use crate::invalidation::CacheInvalidation;
use crate::key::tag::Reserved;

/// The longest text of a target. With its prefix, it fits into the tag of a frame.
pub(super) const MAX_TEXT_BYTES: usize = 200;

/// One target of an open write.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct OpenTarget {
    pub(crate) what: CacheInvalidation,
    pub(crate) reach: Reach,
}

impl OpenTarget {
    /// Stands for a target that cannot be read, such as one of a later release.
    const ANY: Self = Self { what: CacheInvalidation::Flush, reach: Reach::Exact };

    fn write(&self) -> String {
        let kind = match self.what {
            CacheInvalidation::Tag(_) => 't',
            CacheInvalidation::Key(_) | CacheInvalidation::Expire(_) => 'k',
            CacheInvalidation::Namespace(_) => 'n',
            CacheInvalidation::Prefix(_) => 'p',
            CacheInvalidation::Flush | CacheInvalidation::Batch(_) | CacheInvalidation::Position => 'a',
        };
        let reach = if self.reach == Reach::Exact { 'e' } else { 'w' };
        format!("{reach}:{kind}:{}", self.what.text().unwrap_or_default())
    }

    fn read(written: &str) -> Self {
        let mut parts = written.splitn(3, ':');
        let reach = if parts.next() == Some("w") { Reach::Wide } else { Reach::Exact };
        let what = match (parts.next(), parts.next().map(str::to_owned)) {
            (Some("t"), Some(tag)) => CacheInvalidation::Tag(tag),
            (Some("k"), Some(key)) => CacheInvalidation::Key(key),
            (Some("n"), Some(namespace)) => CacheInvalidation::Namespace(namespace),
            (Some("p"), Some(prefix)) => CacheInvalidation::Prefix(prefix),
            _ => CacheInvalidation::Flush,
        };
        Self { what, reach }
    }
}

/// The targets of a write, as a second tier stores them.
pub(crate) fn write_targets(all: &[OpenTarget]) -> Vec<u8> {
    let with_length = |written: String| format!("{} {written}", written.len()).into_bytes();
    all.iter().map(OpenTarget::write).flat_map(with_length).collect()
}

/// What cannot be read stands for all values.
pub(crate) fn read_targets(stored: &[u8]) -> Vec<OpenTarget> {
    let read = || {
        let mut rest = str::from_utf8(stored).ok()?;
        let mut all = Vec::new();
        loop {
            let (length, targets) = rest.split_once(' ')?;
            let target;
            (target, rest) = targets.split_at_checked(length.parse().ok()?)?;
            all.push(OpenTarget::read(target));
            if rest.is_empty() {
                return Some(all);
            }
        }
    };
    read().unwrap_or_else(|| vec![OpenTarget::ANY])
}

/// What a tag in a message says of a write.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Notice {
    Open { id: u64, lease: Duration, target: OpenTarget },
    Close { id: u64 },
}

impl Notice {
    /// The open of a write on its way to a second tier, which gets all its targets at once.
    pub(super) fn without_target(id: u64) -> Self {
        Self::Open { id, lease: Duration::ZERO, target: OpenTarget::ANY }
    }

    pub(crate) fn write(&self) -> CacheInvalidation {
        CacheInvalidation::Tag(match self {
            Self::Open { id, lease, target } => {
                format!("{}{id:016x}:{}:{}", Reserved::Open.text(), lease.as_millis(), target.write())
            }
            Self::Close { id } => format!("{}{id:016x}", Reserved::Close.text()),
        })
    }

    /// `None` for an ordinary invalidation.
    pub(crate) fn read(what: &CacheInvalidation) -> Option<Self> {
        let CacheInvalidation::Tag(tag) = what else { return None };
        if let Some(id) = Reserved::Close.strip(tag) {
            return Some(Self::Close { id: u64::from_str_radix(id, 16).ok()? });
        }
        let mut parts = Reserved::Open.strip(tag)?.splitn(3, ':');
        Some(Self::Open {
            id: u64::from_str_radix(parts.next()?, 16).ok()?,
            lease: Duration::from_millis(parts.next()?.parse().ok()?),
            target: OpenTarget::read(parts.next()?),
        })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::key::tag::forms::STORED_TAG_BYTES;

    fn target() -> impl Strategy<Value = OpenTarget> {
        use CacheInvalidation::{Flush, Key, Namespace, Prefix, Tag};
        ("[a é:\n%0-9]{0,12}", 0..5_usize, any::<bool>()).prop_map(|(text, kind, is_exact)| OpenTarget {
            what: [Tag, Key, Namespace, Prefix, |_| Flush][kind](text),
            reach: if is_exact { Reach::Exact } else { Reach::Wide },
        })
    }

    proptest! {
        #[test]
        fn targets_are_read_as_they_were_written(all in prop::collection::vec(target(), 1..5), id: u64) {
            prop_assert_eq!(&read_targets(&write_targets(&all)), &all);
            let open = Notice::Open { id, lease: Duration::from_secs(12), target: all[0].clone() };
            prop_assert_eq!(Notice::read(&open.write()), Some(open));
        }
    }

    #[test]
    fn the_spellings_stay_as_they_are() {
        let target = OpenTarget { what: CacheInvalidation::Tag("user:7".into()), reach: Reach::Exact };
        let key = OpenTarget { what: CacheInvalidation::Key("get@0:7".into()), reach: Reach::Wide };
        assert_eq!(write_targets(&[target.clone(), key]), b"10 e:t:user:711 w:k:get@0:7");
        let open = Notice::Open { id: 255, lease: Duration::from_secs(12), target };
        assert_eq!(open.write().text(), Some("%pause:o:00000000000000ff:12000:e:t:user:7"));
        assert_eq!(Notice::Close { id: 255 }.write().text(), Some("%pause:c:00000000000000ff"));
    }

    #[test]
    fn what_cannot_be_read_stands_for_all_values() {
        for stored in [&b""[..], b"9 e:t:a", b"x e:t:a", b"5 e:z:a", b"\xff"] {
            assert_eq!(read_targets(stored), [OpenTarget::ANY]);
        }
    }

    #[test]
    fn the_longest_open_fits_into_a_frame() {
        let what = CacheInvalidation::Tag("t".repeat(MAX_TEXT_BYTES));
        let target = OpenTarget { what, reach: Reach::Exact };
        let open = Notice::Open { id: u64::MAX, lease: Duration::from_nanos(u64::MAX), target };
        assert!(open.write().text().unwrap().len() <= STORED_TAG_BYTES);
    }
}
