//! What generated code tells the audit: how to compare values, and whether the body can run twice.

use std::fmt::Debug;
use std::marker::PhantomData;

use serde::Serialize;

use crate::audit::{Compare, Comparer, Comparison, View};
use crate::entry::content::AnyValue;
use crate::entry::type_info::value_as;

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
                $compare
            }
        }
    };
}

probe!(
    /// Selected for values with `PartialEq`.
    ByPartialEq for &&&PhantomData<V> where [PartialEq + 'static] => Some(&Comparer::Exact(equality::<V>))
);
probe!(
    /// Selected for other values with `Serialize`.
    BySerialize for &&PhantomData<V> where [Serialize + 'static] =>
        Some(&Comparer::ByView(|value| View::serialized(value_as::<V>(value))))
);
probe!(
    /// Selected for other values with `Debug`.
    ByDebug for &PhantomData<V> where [Debug + 'static] =>
        Some(&Comparer::ByView(|value| View::printed(value_as::<V>(value))))
);
probe!(
    /// Selected for all other values.
    CannotCompare for PhantomData<V> where [Sized] => None
);

fn equality<V: PartialEq + 'static>(one: &AnyValue, other: &AnyValue) -> Comparison {
    if value_as::<V>(one) == value_as::<V>(other) {
        Comparison::Same
    } else {
        Comparison::Differs(Vec::new())
    }
}
