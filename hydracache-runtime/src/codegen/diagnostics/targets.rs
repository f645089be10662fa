//! What the compiler says about the target of a write.

/// How many arguments a method takes as the target of `#[invalidates]`, of `#[cache_put]` and of `all(..)`.
#[derive(Debug)]
pub struct Takes<const ENTRY: usize, const PUT: usize, const ALL: usize>;

/// The target of this kind has the right number of arguments. The kinds are numbered as in [`Takes`].
#[diagnostic::on_unimplemented(
    message = "this target needs `self`, followed by the arguments of its key",
    label = "the key or the cache of this method depends on the instance",
    note = "pass the instance first, as in `Self::find(self, id)`",
    note = "`all(..)` cannot take an instance: give the method a tag, and invalidate that"
)]
pub trait Accepts<const KIND: u8, const GIVEN: usize> {}

impl<const ENTRY: usize, const PUT: usize, const ALL: usize> Accepts<0, ENTRY> for Takes<ENTRY, PUT, ALL> {}
impl<const ENTRY: usize, const PUT: usize, const ALL: usize> Accepts<1, PUT> for Takes<ENTRY, PUT, ALL> {}
impl<const ENTRY: usize, const PUT: usize, const ALL: usize> Accepts<2, ALL> for Takes<ENTRY, PUT, ALL> {}

/// Gives `__given` to the handles that need no instance. The others have their own, which needs [`Accepts`].
pub trait WithoutInstance: Sized {
    /// Returns the handle.
    #[inline]
    #[must_use]
    fn __given<const KIND: u8, const GIVEN: usize>(self) -> Self {
        self
    }
}

impl<H> WithoutInstance for H {}
