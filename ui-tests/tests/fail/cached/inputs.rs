#![allow(unused_variables)]

mod session_beside_a_key {
    struct Session;

    #[hydracache::cached(key = "invoice:{id}")]
    fn invoice(session: &Session, id: u32) -> u32 {
        id
    }
}

mod several_arguments_with_other_options {
    #[hydracache::cached(key = (item, 1), skip(db), ttl = "5m")]
    fn price(db: &(), item: u32, _discount: f64, step: fn(u32) -> u32) -> u32 {
        step(item)
    }
}

mod field_with_the_name_of_an_argument {
    struct User {
        id: u32,
    }

    #[hydracache::cached(key = "{user.id}")]
    fn invoice(user: &User, id: u32) -> u32 {
        id
    }
}

mod name_of_a_pattern {
    #[hydracache::cached(key = page, skip(db))]
    fn inbox((db, user): (u8, u32), page: u32) -> u32 {
        user
    }
}

mod argument_of_the_cache {
    #[hydracache::cached(key = id, cache = cache)]
    fn user(cache: &hydracache::HydraCache, id: u32) -> u32 {
        id
    }
}

mod key_without_self {
    struct Orders;

    #[hydracache::cached_impl]
    impl Orders {
        #[cached(key = "order:{id}")]
        fn find(&self, id: u32) -> u32 {
            id
        }
    }
}

mod entries_without_an_argument {
    use std::collections::HashMap;

    #[hydracache::cached]
    fn user(id: u32) -> u32 {
        id
    }

    #[hydracache::cached(bulk = ids, entries = user(*ids))]
    fn users(tenant: u32, ids: &[u32]) -> HashMap<u32, u32> {
        ids.iter().map(|id| (*id, tenant)).collect()
    }
}

mod entries_without_self {
    use std::collections::HashMap;

    #[hydracache::cached]
    fn user(id: u32) -> u32 {
        id
    }

    struct Users(u32);

    #[hydracache::cached_impl(receiver = self.0)]
    impl Users {
        #[cached(bulk = ids, entries = user(*ids))]
        fn all(&self, ids: &[u32]) -> HashMap<u32, u32> {
            ids.iter().map(|id| (*id, self.0)).collect()
        }
    }
}

mod keys_of_a_bulk_function_are_skipped {
    #[hydracache::cached(bulk = ids, key = "users", skip(ids))]
    fn users(ids: &[u32]) -> std::collections::HashMap<u32, u32> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

mod format_in_a_digest {
    fn digest(text: &str) -> usize {
        text.len()
    }

    #[hydracache::cached(key = digest(&format!("{user}:{password}")))]
    fn may_log_in(user: &str, password: &str) -> bool {
        user == password
    }
}

mod format_in_a_key {
    #[hydracache::cached(key = format!("{user}{document}"))]
    fn may_read(user: u32, document: u32) -> bool {
        user == document
    }
}

mod format_in_a_receiver {
    struct Api(String, String);

    #[hydracache::cached_impl]
    impl Api {
        #[cached(receiver = format!("{}-{}", self.0, self.1))]
        fn plan(&self) -> u32 {
            1
        }
    }
}

fn main() {}
