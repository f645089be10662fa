//! Casts in placeholders, such as `{id as i64}`. Unlike `as`, they see through pointers and `Option`s, and
//! no lint reports them in the user's code.

use std::borrow::Cow;
use std::rc::Rc;
use std::sync::Arc;

/// A value that a placeholder can cast.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not an integer",
    label = "a placeholder can cast only an integer",
    note = "remove the cast, or cast a field, as in `{{id.0 as i64}}`"
)]
pub trait GivenInteger {
    /// The value in two's complement, which has all the bits that any cast keeps. `None` for a `None`.
    fn bits(&self) -> Option<i128>;
}

/// The type after `as`.
pub trait CastTarget {
    /// Keeps the low bits.
    fn from_bits(bits: i128) -> Self;
}

/// What `value as T` gives. In a tag, `Some(7)` has the text of `7`.
pub fn cast<T: CastTarget>(value: &(impl GivenInteger + ?Sized)) -> Option<T> {
    value.bits().map(T::from_bits)
}

macro_rules! integers {
    ($($t:ty),*) => {$(
        #[diagnostic::do_not_recommend]
        impl GivenInteger for $t {
            #[allow(trivial_numeric_casts, clippy::cast_lossless, clippy::cast_possible_wrap, reason = "as `as` does")]
            fn bits(&self) -> Option<i128> {
                Some(*self as i128)
            }
        }

        impl CastTarget for $t {
            #[allow(trivial_numeric_casts, clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "as `as` does")]
            fn from_bits(bits: i128) -> Self {
                bits as Self
            }
        }
    )*};
}
integers!(u8, u16, u32, u64, u128, usize, i8, i16, i32, i64, i128, isize);

macro_rules! pointers {
    ($($pointer:ty),*) => {$(
        #[diagnostic::do_not_recommend]
        impl<T: GivenInteger + ?Sized> GivenInteger for $pointer {
            fn bits(&self) -> Option<i128> {
                T::bits(self)
            }
        }
    )*};
}
pointers!(&T, &mut T, Arc<T>, Box<T>, Rc<T>);

#[diagnostic::do_not_recommend]
impl<T: GivenInteger + Clone> GivenInteger for Cow<'_, T> {
    fn bits(&self) -> Option<i128> {
        T::bits(self)
    }
}

#[diagnostic::do_not_recommend]
impl<T: GivenInteger> GivenInteger for Option<T> {
    fn bits(&self) -> Option<i128> {
        self.as_ref()?.bits()
    }
}
