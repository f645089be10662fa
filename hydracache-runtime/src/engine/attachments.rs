//! What the layers above keep with a cache. The engine knows none of these types.

use std::any::Any;
use std::sync::atomic::AtomicU64;

use once_cell::race::OnceBox;

use crate::base::sync::Arc;

/// At most one value of each type.
#[derive(Default)]
pub(crate) struct Attachments {
    list: List,
    /// What `cache/expression_caches.rs` reads on each hit, for which a search of the list is too slow.
    pub(crate) ids: [AtomicU64; 2],
}

/// It only grows, so a look-up takes no lock.
#[derive(Default)]
struct List(OnceBox<Link>);

struct Link {
    value: Arc<dyn Any + Send + Sync>,
    rest: List,
}

impl Attachments {
    pub(crate) fn get<T: Any>(&self) -> Option<&T> {
        std::iter::successors(self.list.0.get(), |link| link.rest.0.get())
            .find_map(|link| link.value.downcast_ref())
    }

    /// The value of this type. If two threads create it at the same time, both get the one that came first.
    pub(crate) fn get_or_init<T: Any + Send + Sync>(&self, new: impl Fn() -> T) -> Arc<T> {
        self.list.get_or_init(new)
    }
}

impl List {
    fn get_or_init<T: Any + Send + Sync>(&self, new: impl Fn() -> T) -> Arc<T> {
        let link = self.0.get_or_init(|| Box::new(Link { value: Arc::new(new()), rest: Self::default() }));
        Arc::clone(&link.value).downcast().unwrap_or_else(|_| link.rest.get_or_init(new))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_type_keeps_its_first_value() {
        let all = Attachments::default();
        assert_eq!((*all.get_or_init(|| 1_u8), *all.get_or_init(|| "one")), (1, "one"));
        assert_eq!((*all.get_or_init(|| 2_u8), *all.get_or_init(|| "two")), (1, "one"));
        assert_eq!((all.get::<&str>(), all.get::<u16>()), (Some(&"one"), None));
    }
}
