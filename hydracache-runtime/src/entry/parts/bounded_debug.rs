//! Runs the `Debug` of a value that may be huge, deeply nested or cyclic.

use std::fmt::{self, Debug, Write};

use crate::base::sync::stack::here;

/// The most brackets around a part. A value that contains itself would overflow the stack.
const MAX_DEPTH: usize = 100;

/// The most stack that `Debug` may use, in bytes. Brackets are not enough: a custom `Debug` may write none,
/// and those inside strings may cancel the real ones.
const MAX_STACK: usize = 256 << 10;

/// How much of a value is printed. The depth is always limited.
#[derive(Clone, Copy)]
pub(crate) struct Bounds {
    pub(crate) bytes: usize,
    /// The number of writes.
    pub(crate) pieces: usize,
}

/// The `Debug` text of a value, or its beginning.
pub(crate) struct DebugText {
    pub(crate) text: String,
    pub(crate) is_cut: bool,
}

impl Bounds {
    pub(crate) const fn of_bytes(bytes: usize) -> Self {
        Self { bytes, pieces: usize::MAX }
    }

    pub(crate) fn text_of(self, value: &dyn Debug) -> DebugText {
        let mut text = String::new();
        let printed = self.print(value, &mut |piece| {
            // The last piece can be a string of any length.
            if piece.len() <= self.bytes {
                text.push_str(piece);
            }
        });
        DebugText { text, is_cut: printed.is_err() }
    }

    /// Passes each piece of the text to `sink`, including the first one that exceeds a bound. Fails if there
    /// is such a piece. The `Debug` of a list then still walks its remaining elements, but formats none.
    pub(crate) fn print(self, value: &dyn Debug, sink: &mut dyn FnMut(&str)) -> fmt::Result {
        let mut writer =
            Writer { sink, bounds: self, bytes: 0, pieces: 0, depth: 0, stack_start: here(), result: Ok(()) };
        write!(writer, "{value:?}")?;
        // A custom `Debug` may have ignored the error.
        writer.result
    }
}

struct Writer<'a> {
    sink: &'a mut dyn FnMut(&str),
    bounds: Bounds,
    bytes: usize,
    pieces: usize,
    depth: usize,
    stack_start: usize,
    result: fmt::Result,
}

impl Writer<'_> {
    /// Counts a piece, and fails if it exceeds a bound.
    fn count(&mut self, piece: &str) -> fmt::Result {
        self.bytes += piece.len();
        self.pieces += 1;
        if self.bytes > self.bounds.bytes || self.pieces > self.bounds.pieces {
            return Err(fmt::Error);
        }
        // Tests run this unoptimised, where an iterator costs a call for each byte.
        let mut bytes = piece.as_bytes();
        while let [byte, rest @ ..] = bytes {
            bytes = rest;
            match byte {
                b'(' | b'[' | b'{' => self.depth += 1,
                b')' | b']' | b'}' => self.depth = self.depth.saturating_sub(1),
                _ => {}
            }
        }
        let is_too_deep = self.depth > MAX_DEPTH || self.stack_start.abs_diff(here()) > MAX_STACK;
        if is_too_deep { Err(fmt::Error) } else { Ok(()) }
    }
}

impl Write for Writer<'_> {
    fn write_str(&mut self, piece: &str) -> fmt::Result {
        if self.result.is_ok() {
            (self.sink)(piece);
            self.result = self.count(piece);
        }
        self.result
    }
}
