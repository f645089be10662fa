//! Finds out at compile time whether an argument is a pool, or dereferences to one.
//!
//! Both steps use autoref specialization. The first follows `Deref` as far as it goes. The second asks
//! whether it has ended at a pool: `hydracache` adds that case for each version of sqlx.

use std::ops::Deref;

use super::NoPool;

/// An argument. A method call on five references takes the first [`FindInnermost`] that applies.
#[derive(Debug)]
pub struct Argument<'a, A>(pub &'a A);

/// The type `T` at which the pointers of an argument end.
#[derive(Debug)]
pub struct Innermost<'a, A, T: ?Sized> {
    argument: &'a A,
    /// Called only for a pool, because the `deref` of another type may block or panic.
    reach: fn(&'a A) -> &'a T,
}

impl<'a, A, T: ?Sized> Innermost<'a, A, T> {
    /// Dereferences the argument.
    #[inline]
    pub fn get(&self) -> &'a T {
        (self.reach)(self.argument)
    }
}

/// Follows up to four pointers, which `&web::Data<Arc<Pool>>` needs.
pub trait FindInnermost<'a, A> {
    /// The type at which they end.
    type Target: ?Sized;

    /// The way to that type.
    fn __innermost(&self) -> Innermost<'a, A, Self::Target>;
}

/// Implements [`FindInnermost`] for one number of pointers.
macro_rules! behind {
    ($probe:ty where [$($bounds:tt)*] => $target:ty, $reach:expr) => {
        impl<'a, A> FindInnermost<'a, A> for $probe where $($bounds)* {
            type Target = $target;

            #[inline]
            fn __innermost(&self) -> Innermost<'a, A, $target> {
                Innermost { argument: self.0, reach: $reach }
            }
        }
    };
}

type Inside<A> = <A as Deref>::Target;

behind!(&&&&Argument<'a, A> where [A: Deref<Target: Deref<Target: Deref<Target: Deref>>>]
    => Inside<Inside<Inside<Inside<A>>>>, |outer| &*****outer);
behind!(&&&Argument<'a, A> where [A: Deref<Target: Deref<Target: Deref>>]
    => Inside<Inside<Inside<A>>>, |outer| &****outer);
behind!(&&Argument<'a, A> where [A: Deref<Target: Deref>] => Inside<Inside<A>>, |outer| &***outer);
behind!(&Argument<'a, A> where [A: Deref] => Inside<A>, |outer| &**outer);
behind!(Argument<'a, A> where [] => A, |own| own);

/// Selected for an argument that is not a pool.
pub trait FindPool {
    /// No pool.
    #[inline]
    fn __pool(&self) -> NoPool {
        NoPool
    }
}

impl<A, T: ?Sized> FindPool for Innermost<'_, A, T> {}
