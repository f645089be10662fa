//! [`Positions`]: numbers the caches of a write, which are mostly one, and may be thousands.

use arrayvec::ArrayVec;
use foldhash::{HashMap, HashMapExt as _};

/// Gives each address the next position when it is first seen.
pub(crate) struct Positions {
    first: ArrayVec<usize, 4>,
    further: Option<HashMap<usize, usize>>,
    /// The address that `further` was last asked for, and its position. The targets of a cache are adjacent.
    latest: Option<(usize, usize)>,
    expected: usize,
}

impl Positions {
    /// For about this many addresses.
    pub(crate) fn new(expected: usize) -> Self {
        Self { first: ArrayVec::new(), further: None, latest: None, expected }
    }

    /// The position of `value`, and whether it is new.
    pub(crate) fn of<T>(&mut self, value: &T) -> (usize, bool) {
        let address = std::ptr::from_ref(value).addr();
        if let Some(at) = self.first.iter().position(|known| *known == address) {
            return (at, false);
        }
        if self.first.try_push(address).is_ok() {
            return (self.first.len() - 1, true);
        }
        if let Some((latest, at)) = self.latest
            && latest == address
        {
            return (at, false);
        }
        let further = self.further.get_or_insert_with(|| HashMap::with_capacity(self.expected));
        let next = self.first.len() + further.len();
        let at = *further.entry(address).or_insert(next);
        self.latest = Some((address, at));
        (at, at == next)
    }

    pub(crate) fn contains<T>(&self, value: &T) -> bool {
        let address = std::ptr::from_ref(value).addr();
        self.first.contains(&address) || self.further.as_ref().is_some_and(|all| all.contains_key(&address))
    }

    pub(crate) fn is_new<T>(&mut self, value: &T) -> bool {
        self.of(value).1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_address_keeps_its_position() {
        let values = [0_u8; 20];
        let mut positions = Positions::new(0);
        for is_new in [true, false] {
            for (at, value) in values.iter().enumerate() {
                assert_eq!(positions.contains(value), !is_new);
                assert_eq!([positions.of(value), positions.of(value)], [(at, is_new), (at, false)]);
            }
        }
    }
}
