//! The annotated function and the source of the runtime's own tests.

pub(crate) use test_function as function;
pub(crate) use test_tools::source;
