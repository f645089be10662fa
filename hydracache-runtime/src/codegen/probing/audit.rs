//! What generated code tells the audit: how to compare values, and whether the body can run twice.

use std::fmt::Debug;
use std::marker::PhantomData;

use serde::Serialize;

use crate::audit::{self, Compare};

/// Whether the closure `L` with the arguments of a call can be copied.
pub trait Runs<L> {
    /// How to copy it.
    const COPY: Option<fn(&L) -> L>;
}

/// The attribute does not know that all arguments are `Clone`.
#[derive(Debug)]
pub struct Once;

/// The attribute knows that all arguments are `Clone`, so the audit can run the body again.
#[derive(Debug)]
pub struct Again;

impl<L> Runs<L> for Once {
    const COPY: Option<fn(&L) -> L> = None;
}

impl<L: Clone> Runs<L> for Again {
    const COPY: Option<fn(&L) -> L> = Some(L::clone);
}

/// How to compare values that cannot be encoded. Method resolution tries the probes from the one with the
/// most references.
macro_rules! probe {
    ($(#[$doc:meta])* $name:ident for $probed:ty where [$($bounds:tt)*] => $compare:expr) => {
        $(#[$doc])*
        pub trait $name {
            /// The comparison of such values.
            fn __comparison(&self) -> Option<Compare>;
        }

        impl<V: $($bounds)*> $name for $probed {
            #[inline]
            fn __comparison(&self) -> Option<Compare> {
                crate::__if_audit!({ $compare } { None })
            }
        }
    };
}

probe!(
    /// Selected for values with `PartialEq`.
    ByPartialEq for &&&PhantomData<V> where [PartialEq + 'static] => Some(&audit::Comparer::Exact(audit::equality::<V>))
);
probe!(
    /// Selected for other values with `Serialize`.
    BySerialize for &&PhantomData<V> where [Serialize + 'static] =>
        Some(&audit::Comparer::ByView(|value| audit::View::serialized(crate::entry::type_info::value_as::<V>(value))))
);
probe!(
    /// Selected for other values with `Debug`.
    ByDebug for &PhantomData<V> where [Debug + 'static] =>
        Some(&audit::Comparer::ByView(|value| audit::View::printed(crate::entry::type_info::value_as::<V>(value))))
);
probe!(
    /// Selected for all other values.
    CannotCompare for PhantomData<V> where [Sized] => None
);

/// Takes the closure of `audit_by` in a program without the audit.
pub fn no_comparison<'a, V: 'a, R: PartialEq + Debug>(_: impl Fn(&'a V) -> R) -> Option<Compare> {
    None
}
