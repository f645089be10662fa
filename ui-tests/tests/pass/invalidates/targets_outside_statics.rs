//! Targets that are valid in the function, although the static descriptor of the write could not refer to
//! them.

#![deny(warnings)]

use hydracache::{cached, cached_impl, invalidates};

struct Shelf<T>(T);

#[cached_impl]
impl<T: ToString + Send + Sync + 'static> Shelf<T> {
    #[cached(receiver = self.0.to_string())]
    fn label(&self, id: u64) -> u64 {
        id
    }

    #[invalidates(Shelf::<T>::label(self, id))]
    fn with_parameter_of_block(&self, id: u64) {}
}

#[invalidates(Shelf::label(shelf, id))]
fn with_inferred_argument(shelf: &Shelf<u8>, id: u64) {}

#[invalidates(Shelf::<T>::label(shelf, id), generic(&shelf.0.to_string()))]
fn with_own_parameter<T: ToString + Send + Sync + 'static>(shelf: &Shelf<T>, id: u64) {}

#[cached(key = value.to_string())]
fn generic<T: ToString + Sync + 'static>(value: &T) -> String {
    value.to_string()
}

#[test]
fn runs() {
    #[cached]
    fn r#match(id: u64) -> u64 {
        id
    }

    #[invalidates(r#match(id), all(generic))]
    fn inside_a_function(id: u64) {}

    crate::isolated(|| {
        let shelf = Shelf(1_u8);
        for write in [Shelf::with_parameter_of_block, with_inferred_argument, with_own_parameter] {
            shelf.label(7);
            write(&shelf, 7);
            assert_eq!(Shelf::<u8>::label_cache().peek(&shelf, 7), None);
        }
        r#match(7);
        generic(&7);
        inside_a_function(7);
        assert_eq!((r#match::peek(7), generic::peek(&7)), (None, None));
    });
}
