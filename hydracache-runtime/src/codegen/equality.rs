//! Finds out whether the value of a function has `PartialEq` or `Debug`. With them, a value that does not
//! survive its own encoding stays in its process.

use std::fmt::Debug;
use std::marker::PhantomData;

use crate::entry::value::{CacheValue, Equality};

/// Method resolution tries the probes from the one with the most references.
macro_rules! probe {
    ($(#[$doc:meta])* $name:ident, $probed:ty, $equality:ident $(, $($bound:tt)+)?) => {
        $(#[$doc])*
        pub trait $name<V> {
            /// How the values are compared.
            fn equality(&self) -> Equality<V>;
        }

        impl<V $(: $($bound)+)?> $name<V> for $probed {
            #[inline]
            fn equality(&self) -> Equality<V> {
                Equality::$equality
            }
        }
    };
}

probe!(
    /// Selected for values with both traits.
    HasBoth, &&&PhantomData<V>, BOTH, CacheValue + PartialEq + Debug
);
probe!(
    /// Selected for values with only `PartialEq`.
    HasPartialEq, &&PhantomData<V>, PARTIAL_EQ, CacheValue + PartialEq
);
probe!(
    /// Selected for values with only `Debug`.
    HasDebug, &PhantomData<V>, DEBUG, CacheValue + Debug
);
probe!(
    /// Selected for all other values.
    HasNeither, PhantomData<V>, UNKNOWN
);
