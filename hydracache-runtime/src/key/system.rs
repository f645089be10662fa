//! Key segments for the types of the operating system: paths, durations, times and socket addresses.

use std::ffi::{CStr, CString, OsStr, OsString};
use std::net::{SocketAddr, SocketAddrV4, SocketAddrV6};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use super::compact::Kind;
use super::{KeySegment, SegmentWriter};

/// Types that are text as far as they are UTF-8. The expression gives their bytes.
macro_rules! texts {
    ($($($t:ty),* => |$value:ident| $bytes:expr;)*) => {$($(
        impl KeySegment for $t {
            const IS_PLAIN: bool = true;
            const MAY_BEGIN_WITH_MARK: bool = false;

            fn write_segment(&self, out: &mut SegmentWriter<'_>) {
                let $value = self;
                write_bytes($bytes, out);
            }
        }
    )*)*};
}
texts! {
    OsStr, OsString => |text| text.as_encoded_bytes();
    // A path is not written by its components: by those `a/` equals `a`, but only one of them can be a file.
    Path, PathBuf => |path| path.as_os_str().as_encoded_bytes();
    CStr, CString => |text| text.to_bytes();
}

/// Writes bytes as text. A byte that is not UTF-8 becomes `%80` to `%FF`, so it differs from the escapes of
/// `%` and `:`.
fn write_bytes(bytes: &[u8], out: &mut SegmentWriter<'_>) {
    for chunk in bytes.utf8_chunks() {
        out.text(chunk.valid());
        for &byte in chunk.invalid() {
            out.value(Kind::BYTE, [u64::from(byte)], |out| {
                out.raw("%");
                out.formatted(format_args!("{byte:X}"));
            });
        }
    }
}

impl KeySegment for Duration {
    const MAY_BEGIN_WITH_MARK: bool = false;

    #[inline]
    fn write_segment(&self, out: &mut SegmentWriter<'_>) {
        let seconds = self.as_secs();
        let nanos = self.subsec_nanos();
        out.value(Kind::DURATION, [seconds, u64::from(nanos)], |out| match nanos {
            0 => out.formatted(format_args!("{seconds}s")),
            _ => out.formatted(format_args!("{seconds}.{nanos:09}s")),
        });
    }
}

/// The time since the Unix epoch.
impl KeySegment for SystemTime {
    const MAY_BEGIN_WITH_MARK: bool = false;

    fn write_segment(&self, out: &mut SegmentWriter<'_>) {
        match self.duration_since(Self::UNIX_EPOCH) {
            Ok(after) => after.write_segment(out),
            Err(before) => {
                out.text("-");
                before.duration().write_segment(out);
            }
        }
    }
}

impl KeySegment for SocketAddrV4 {
    const MAY_BEGIN_WITH_MARK: bool = false;

    fn write_segment(&self, out: &mut SegmentWriter<'_>) {
        let word = u64::from(self.ip().to_bits()) << 16 | u64::from(self.port());
        out.value(Kind::SOCKET_V4, [word], |out| out.formatted(format_args!("{self}")));
    }
}

impl KeySegment for SocketAddrV6 {
    const MAY_BEGIN_WITH_MARK: bool = false;

    fn write_segment(&self, out: &mut SegmentWriter<'_>) {
        let [low, high] = super::bytes::halves(self.ip().to_bits());
        let rest = u64::from(self.scope_id()) << 16 | u64::from(self.port());
        out.value(Kind::SOCKET_V6, [low, high, rest], |out| out.formatted(format_args!("{self}")));
        // `Display` leaves out the flow label, but addresses that differ in it are not equal.
        if self.flowinfo() != 0 {
            out.text("/");
            self.flowinfo().write_segment(out);
        }
    }
}

impl KeySegment for SocketAddr {
    const MAY_BEGIN_WITH_MARK: bool = false;

    fn write_segment(&self, out: &mut SegmentWriter<'_>) {
        match self {
            Self::V4(address) => address.write_segment(out),
            Self::V6(address) => address.write_segment(out),
        }
    }
}
