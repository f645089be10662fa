//! [`Rare`]: a boxed field that most calls leave empty.

use std::mem::ManuallyDrop;
use std::ops::{Deref, DerefMut};

/// An `Option<Box<T>>` whose value is dropped by one function. Otherwise the compiler copies the code that
/// drops a `T` into each codegen unit that drops the struct around it, which adds up to tens of kilobytes.
pub(crate) struct Rare<T>(ManuallyDrop<Option<Box<T>>>);

impl<T> Rare<T> {
    pub(crate) const NONE: Self = Self(ManuallyDrop::new(None));

    /// Moves the value to another field.
    #[inline]
    pub(crate) fn moved(&mut self) -> Self {
        Self(ManuallyDrop::new(self.0.take()))
    }

    #[cold]
    #[inline(never)]
    fn drop_value(&mut self) {
        drop(self.0.take());
    }
}

impl<T> Drop for Rare<T> {
    #[inline]
    fn drop(&mut self) {
        if self.0.is_some() {
            self.drop_value();
        }
    }
}

impl<T> Deref for Rare<T> {
    type Target = Option<Box<T>>;

    #[inline]
    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<T> DerefMut for Rare<T> {
    #[inline]
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use super::*;

    #[test]
    fn the_value_is_dropped_with_its_last_field() {
        let (value, mut first) = (Rc::new(()), Rare::NONE);
        *first = Some(Box::new(Rc::clone(&value)));
        let second = first.moved();
        drop(first);
        assert_eq!(Rc::strong_count(&value), 2);
        drop(second);
        assert_eq!(Rc::strong_count(&value), 1);
    }
}
