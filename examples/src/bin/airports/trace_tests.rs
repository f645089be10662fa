//! Tests of the reader in `examples/data`.

use traces::{OLTP, Trace, TraceError, parse};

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
