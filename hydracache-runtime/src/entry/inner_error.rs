//! Errors inside a value, as in the `Ok(Err(_))` of a `timeout`. Only `Ok` and `Some` are looked into.

use std::any::type_name;

use super::content::AnyValue;
use super::value::Format;

/// Whether the outermost `Result` in a value is an error. `None` if the code does not know that type, as
/// behind a type parameter.
pub type ErrorTest = fn(&AnyValue) -> Option<bool>;

/// The test of code that knows nothing of the type.
pub(crate) const NO_ERROR_TEST: ErrorTest = |_| None;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum InnerError {
    #[default]
    Absent,
    Present,
    /// The name of the type shows a `Result` that nothing can look into.
    Unknown,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Wrapper {
    Option,
    Result,
}

impl Format {
    #[inline]
    pub(crate) fn may_hold_error(&self) -> bool {
        wrappers(self.type_name()).any(|wrapper| wrapper == Wrapper::Result)
    }

    pub(crate) fn inner_error(&self, value: &AnyValue, test: ErrorTest) -> InnerError {
        let results = wrappers(self.type_name()).filter(|wrapper| *wrapper == Wrapper::Result).count();
        match test(value) {
            Some(true) => InnerError::Present,
            Some(false) if results == 1 => InnerError::Absent,
            _ => self.error_in_bytes(value).unwrap_or(InnerError::Unknown),
        }
    }

    /// Reads the variants from the start of the value's postcard, which has one byte for each wrapper. `None`
    /// without serde.
    fn error_in_bytes(&self, value: &AnyValue) -> Option<InnerError> {
        let mut bytes = vec![0; wrappers(self.type_name()).count()];
        // This fails as soon as the buffer is full. The rest may be large, or have no form in postcard.
        _ = postcard::to_slice(&*self.info.serializable(value, "examined").ok()?.plain(), &mut bytes);
        for (at, wrapper) in wrappers(self.type_name()).enumerate() {
            match (wrapper, bytes.get(at)?) {
                (Wrapper::Option, 0) => break,
                (Wrapper::Result, 1) => return Some(InnerError::Present),
                _ => {}
            }
        }
        Some(InnerError::Absent)
    }
}

/// The `Option`s and `Result`s around the innermost value of a type, from the outside.
#[inline]
fn wrappers(mut name: &str) -> impl Iterator<Item = Wrapper> {
    // The paths are not spelled out, because `std` may move its types.
    let option = type_name::<Option<u8>>();
    let result = type_name::<Result<u8, u8>>();
    let starts = [
        (&option[..option.len() - "u8>".len()], Wrapper::Option),
        (&result[..result.len() - "u8, u8>".len()], Wrapper::Result),
    ];
    std::iter::from_fn(move || {
        let (start, wrapper) = starts.into_iter().find(|(start, _)| name.starts_with(start))?;
        name = &name[start.len()..];
        Some(wrapper)
    })
}
