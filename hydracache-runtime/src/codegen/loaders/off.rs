//! Without the `sharing` feature, generated code contains no loader.

#[doc(hidden)]
#[macro_export]
macro_rules! __if_sharing {
    ({ $($with:tt)* } { $($without:tt)* }) => { $($without)* };
}
