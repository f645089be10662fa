//! Finds the value that `result` means in the tags of `#[cached]`.

/// A loaded value. The inherent method takes precedence over [`AlwaysThere`].
#[derive(Debug)]
pub struct LoadedValue<'a, V>(pub &'a V);

impl<'a, T> LoadedValue<'a, Option<T>> {
    /// The value inside `Some`.
    pub fn __result(self) -> Option<&'a T> {
        self.0.as_ref()
    }
}

/// Selected for a value that is not an `Option`.
pub trait AlwaysThere<'a, V> {
    /// The value itself.
    fn __result(self) -> Option<&'a V>;
}

impl<'a, V> AlwaysThere<'a, V> for LoadedValue<'a, V> {
    fn __result(self) -> Option<&'a V> {
        Some(self.0)
    }
}
