//! Decodes real traces of page requests. The benchmarks use this file too.
//!
//! N. Megiddo, D. S. Modha, "ARC: A Self-Tuning, Low Overhead Replacement Cache", FAST 2003.

use std::collections::HashMap;
use std::fmt::{self, Display, Formatter};
use std::io::Read;

use ruzstd::decoding::StreamingDecoder;

/// A compressed trace, embedded into the program.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Source {
    pub(crate) name: &'static str,
    pub(crate) compressed: &'static [u8],
}

/// 914,145 page requests of a real database.
pub(crate) const OLTP: Source =
    Source { name: "OLTP", compressed: include_bytes!("../../../data/OLTP.lis.zst") };

/// The decoded page requests.
#[derive(Debug, PartialEq)]
pub(crate) struct Trace {
    /// Page numbers in request order. Pages are numbered 0, 1, 2 … by first appearance.
    pub(crate) requests: Vec<u32>,
    /// Number of distinct pages.
    pub(crate) pages: u32,
}

/// The reason why a trace cannot be decoded.
#[derive(Debug, PartialEq)]
pub(crate) enum TraceError {
    Compressed(String),
    Line { line: usize, text: String },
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
    pub(crate) fn read(&self) -> Result<Trace, TraceError> {
        let damaged = |reason: &dyn Display| TraceError::Compressed(format!("{}: {reason}", self.name));
        let mut decoder = StreamingDecoder::new(self.compressed).map_err(|error| damaged(&error))?;
        let mut text = String::new();
        decoder.read_to_string(&mut text).map_err(|error| damaged(&error))?;
        parse(&text)
    }
}

/// Parses the text. Each line represents `count` requests for consecutive pages.
fn parse(text: &str) -> Result<Trace, TraceError> {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_trace_has_914145_requests_for_186880_pages() {
        let trace = OLTP.read().unwrap();
        assert_eq!((trace.requests.len(), trace.pages), (914_145, 186_880));
        assert_eq!(trace.requests.iter().max(), Some(&186_879));
    }

    #[test]
    fn a_line_is_expanded_and_pages_are_numbered_by_first_appearance() {
        let trace = parse("70 3 0 0\n9 1 0 1\n71 2 0 2\n").unwrap();
        assert_eq!(trace, Trace { requests: vec![0, 1, 2, 3, 1, 2], pages: 4 });
    }

    #[test]
    fn an_error_names_the_invalid_line() {
        for line in ["7 x 0 0", "7 1 0", "", "7 1 0 0 0", "-7 1 0 0"] {
            let error = parse(&format!("1 1 0 0\n{line}\n")).unwrap_err();
            assert_eq!(error, TraceError::Line { line: 2, text: line.to_owned() });
        }
    }
}
