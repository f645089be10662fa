//! Runs the `Debug` of a value, which the program itself may never do. A field that serde skips is often a
//! link to a parent, and printing such a cycle would overflow the stack.

use std::fmt::{self, Debug, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};

use crate::base::sync::stack::here;

/// The most stack that `Debug` may use, in bytes. That is enough for the deepest value that a codec reads.
const MAX_STACK: usize = 256 << 10;

/// The whole `Debug` text. `None` if the value is too deep, or if its `Debug` fails or panics.
pub(super) fn text_of(value: &dyn Debug) -> Option<String> {
    let mut printer = Printer { text: String::new(), stack_start: here() };
    let printed = catch_unwind(AssertUnwindSafe(|| write!(printer, "{value:?}")));
    if matches!(printed, Ok(Ok(()))) { Some(printer.text) } else { None }
}

struct Printer {
    text: String,
    stack_start: usize,
}

impl Write for Printer {
    fn write_str(&mut self, piece: &str) -> fmt::Result {
        if self.stack_start.abs_diff(here()) > MAX_STACK {
            return Err(fmt::Error);
        }
        self.text.push_str(piece);
        Ok(())
    }
}
