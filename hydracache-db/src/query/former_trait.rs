//! The extension traits of earlier releases, whose methods `DbQuery` now has itself.

/// Declares a deprecated trait whose methods call those of `DbQuery` with the same names.
macro_rules! former_trait {
    ($name:ident {$(
        fn $method:ident[$($generic:tt)*]($($argument:ident: $type:ty),*) -> [$($output:tt)*]
        $(use[$($captured:tt)*])? where [$($bound:tt)*];
    )*}) => {
        /// The former place of these methods of [`DbQuery`](crate::DbQuery).
        #[deprecated(note = "remove the import: `DbQuery` has these methods itself")]
        pub trait $name<T: ::hydracache_runtime::CacheValue>: Sized {$(
            /// Calls the method of `DbQuery` with this name.
            fn $method<$($generic)*>(self, $($argument: $type),*) -> $($output)* $(+ use<$($captured)*>)?
            where $($bound)*;
        )*}

        #[allow(deprecated, reason = "it is defined here")]
        impl<T: ::hydracache_runtime::CacheValue> $name<T> for $crate::query::DbQuery<T> {$(
            #[track_caller]
            fn $method<$($generic)*>(self, $($argument: $type),*) -> $($output)* where $($bound)* {
                self.$method($($argument),*)
            }
        )*}
    };
}

pub(crate) use former_trait;
