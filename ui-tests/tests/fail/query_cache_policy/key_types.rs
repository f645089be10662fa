mod entity_of_a_type_that_is_none {
    use hydracache_db::query_cache_policy;

    struct User;

    fn main() {
        let _ = query_cache_policy!(entity = User, id = 42);
    }
}

mod id_of_another_type {
    use hydracache_db::{HydraCacheEntity, query_cache_policy};

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user")]
    struct User {
        #[hydracache(id)]
        id: i64,
    }

    fn main() {
        let _ = query_cache_policy!(entity = User, id = "42");
    }
}

fn main() {}
