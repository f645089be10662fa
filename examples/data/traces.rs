//! Real traces of page requests, and their reader. `README.md` has their sources and licences.
//!
//! `OLTP` and `P3` are from N. Megiddo, D. S. Modha, "ARC: A Self-Tuning, Low Overhead Replacement Cache",
//! FAST 2003.

use std::collections::HashMap;
use std::fmt::{self, Display, Formatter};
use std::io::Read;

use ruzstd::decoding::StreamingDecoder;

/// A compressed trace, embedded into the program.
#[derive(Debug, Clone, Copy)]
pub struct Source {
    /// The name for tables and errors.
    pub name: &'static str,
    compressed: &'static [u8],
}

/// 914,145 page requests of a real database.
pub const OLTP: Source = Source { name: "OLTP", compressed: include_bytes!("OLTP.lis.zst") };

/// The disk requests of a workstation.
pub const P3: Source = Source { name: "P3", compressed: include_bytes!("P3.lis.zst") };

/// The database objects of a web shop, from the cache2k traces.
pub const ORM: Source = Source { name: "orm-busy", compressed: include_bytes!("orm-busy.lis.zst") };

/// The product pages of a web shop, from the cache2k traces.
pub const WEB: Source = Source { name: "web07", compressed: include_bytes!("web07.lis.zst") };

/// The decoded page requests.
#[derive(Debug, PartialEq)]
pub struct Trace {
    /// Page numbers in request order. Pages are numbered 0, 1, 2 … by first appearance.
    pub requests: Vec<u32>,
    /// Number of distinct pages.
    pub pages: u32,
}

/// The reason why a trace cannot be decoded.
#[derive(Debug, PartialEq)]
pub enum TraceError {
    /// The compressed data is damaged.
    Compressed(String),
    /// A line does not consist of four numbers.
    Line {
        /// Counted from 1.
        line: usize,
        /// The whole line.
        text: String,
    },
}

impl Display for TraceError {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Compressed(reason) => write!(formatter, "cannot decompress the trace {reason}"),
            Self::Line { line, text } => {
                let expected = "first-page count ignored request-number";
                write!(
                    formatter,
                    "line {line} of the trace: \"{text}\" does not have the form \"{expected}\""
                )
            }
        }
    }
}

impl std::error::Error for TraceError {}

impl Source {
    /// Decompresses and parses the trace.
    pub fn read(&self) -> Result<Trace, TraceError> {
        let damaged = |reason: &dyn Display| TraceError::Compressed(format!("{}: {reason}", self.name));
        let mut decoder = StreamingDecoder::new(self.compressed).map_err(|error| damaged(&error))?;
        let mut text = String::new();
        decoder.read_to_string(&mut text).map_err(|error| damaged(&error))?;
        parse(&text)
    }
}

/// Parses the text. Each line represents `count` requests for consecutive pages.
pub fn parse(text: &str) -> Result<Trace, TraceError> {
    let mut numbers = HashMap::new();
    let mut trace = Trace { requests: Vec::new(), pages: 0 };
    for (index, line) in text.lines().enumerate() {
        let (first, count) =
            request(line).ok_or_else(|| TraceError::Line { line: index + 1, text: line.to_owned() })?;
        for page in first..first + u64::from(count) {
            let number = *numbers.entry(page).or_insert(trace.pages);
            // A new page got the next number.
            trace.pages = trace.pages.max(number + 1);
            trace.requests.push(number);
        }
    }
    Ok(trace)
}

/// Parses the first page and the count of one line. Pages fit 32 bits, so `first + count` cannot overflow 64
/// bits.
fn request(line: &str) -> Option<(u64, u16)> {
    let mut fields = line.split_ascii_whitespace();
    let first: u32 = fields.next()?.parse().ok()?;
    let count = fields.next()?.parse().ok()?;
    // The other two fields are not needed, but a line without them is truncated.
    (fields.count() == 2).then_some((u64::from(first), count))
}
