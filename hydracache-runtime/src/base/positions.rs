//! [`Positions`]: numbers the caches of a write, which are mostly one, and may be thousands.

use arrayvec::ArrayVec;

/// Gives each address the next position when it is first seen.
#[derive(Default)]
pub(crate) struct Positions {
    first: ArrayVec<usize, 4>,
    further: Option<foldhash::HashMap<usize, usize>>,
}

impl Positions {
    /// The position of `value`, and whether it is new.
    pub(crate) fn of<T>(&mut self, value: &T) -> (usize, bool) {
        let address = std::ptr::from_ref(value).addr();
        if let Some(at) = self.first.iter().position(|known| *known == address) {
            return (at, false);
        }
        if self.first.try_push(address).is_ok() {
            return (self.first.len() - 1, true);
        }
        let further = self.further.get_or_insert_default();
        let next = self.first.len() + further.len();
        let at = *further.entry(address).or_insert(next);
        (at, at == next)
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
        let mut positions = Positions::default();
        for is_new in [true, false] {
            for (at, value) in values.iter().enumerate() {
                assert_eq!(positions.of(value), (at, is_new));
            }
        }
    }
}
