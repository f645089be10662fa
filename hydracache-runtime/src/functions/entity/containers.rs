//! [`Entities`]: the values in which the attribute finds entities.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap, HashMap, HashSet, LinkedList, VecDeque};
use std::sync::Arc;

use super::CacheEntity;

/// An entity, or a container of entities: `Option`, `Result`, `Arc`, a list, a set, or the values of a map.
///
/// The entry of a `#[cached]` function with such a value has the tags of all its entities. If the keys of a
/// map are derived entities too, the write of any of those invalidates it.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is neither an entity nor a container of entities",
    note = "pass the field that has the entities, as in `entity_tags(&page.items)`, and add `#[derive(HydraCacheEntity)]` to \
            their type"
)]
pub trait Entities {
    /// The type of the entities.
    type Entity: CacheEntity;

    /// Whether the value can have several entities.
    #[doc(hidden)]
    const IS_LIST: bool = true;

    /// Iterates over the entities.
    fn entities(&self) -> impl Iterator<Item = &Self::Entity>;

    /// Whether the value has a `None` or an empty list, which an insert could fill.
    #[doc(hidden)]
    fn has_gap(&self) -> bool {
        self.entities().all(|entity| entity.cache_id().is_none())
    }

    /// Visits the type name of the keys of each map. They may name further entities.
    #[doc(hidden)]
    #[inline]
    fn visit_key_types(_visit: &mut dyn FnMut(&'static str)) {}
}

#[diagnostic::do_not_recommend]
impl<E: CacheEntity> Entities for E {
    type Entity = E;
    const IS_LIST: bool = false;

    fn entities(&self) -> impl Iterator<Item = &E> {
        std::iter::once(self)
    }
}

macro_rules! containers {
    ($([$($generics:tt)*] $container:ty, $is_list:expr, |$value:ident| $members:expr $(, $key:ty)?;)*) => {$(
        #[diagnostic::do_not_recommend]
        impl<T: Entities $($generics)*> Entities for $container {
            type Entity = T::Entity;
            const IS_LIST: bool = $is_list;

            fn entities(&self) -> impl Iterator<Item = &T::Entity> {
                let $value = self;
                $members.flat_map(T::entities)
            }

            fn has_gap(&self) -> bool {
                let $value = self;
                $members.next().is_none() || $members.any(T::has_gap)
            }

            fn visit_key_types(visit: &mut dyn FnMut(&'static str)) {
                $(visit(std::any::type_name::<$key>());)?
                T::visit_key_types(visit);
            }
        }
    )*};
}
containers! {
    [] Option<T>, T::IS_LIST, |option| option.iter();
    [, E] Result<T, E>, T::IS_LIST, |result| result.iter();
    [+ ?Sized] Arc<T>, T::IS_LIST, |shared| std::iter::once(&**shared);
    [] [T], true, |list| list.iter();
    [, const N: usize] [T; N], true, |list| list.iter();
    [] Box<[T]>, true, |list| list.iter();
    [] Box<Vec<T>>, true, |list| list.iter();
    [] &[T], true, |list| list.iter();
    [] BinaryHeap<T>, true, |heap| heap.iter();
    [+ Clone] Cow<'_, [T]>, true, |list| list.iter();
    [] Vec<T>, true, |list| list.iter();
    [] VecDeque<T>, true, |list| list.iter();
    [] LinkedList<T>, true, |list| list.iter();
    [] BTreeSet<T>, true, |set| set.iter();
    [, S] HashSet<T, S>, true, |set| set.iter();
    [, K] BTreeMap<K, T>, true, |map| map.values(), K;
    [, K, S] HashMap<K, T, S>, true, |map| map.values(), K;
}
