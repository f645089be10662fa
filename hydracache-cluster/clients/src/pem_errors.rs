//! What is wrong with a PEM text, without any part of it.

use rustls::pki_types::pem::Error;

const LINE_BREAKS: &str = "check that its line breaks have not become `\\n` or spaces, as they may in an environment \
    variable or in JSON";

/// The reason why a PEM text has no usable `item`, such as a "private key".
///
/// The errors of rustls quote the line that they cannot read. Without line breaks, that is the whole key.
pub fn pem_problem(error: &Error, item: &str) -> String {
    match error {
        Error::Io(error) => error.to_string(),
        Error::NoItemsFound => format!("it contains no {item} in the PEM format; {LINE_BREAKS}"),
        _ => format!("it is not in the PEM format; {LINE_BREAKS}"),
    }
}
