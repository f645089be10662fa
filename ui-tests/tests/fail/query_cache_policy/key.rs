mod collection_and_key {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(collection = "users", key = "users");
    }
}

mod entity_and_collection {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(entity = "user", id = 42, collection = "users");
    }
}

mod entity_and_key {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "user:42", entity = "user", id = 42);
    }
}

mod entity_is_a_number {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(entity = 7, id = 42);
    }
}

mod entity_is_empty {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(entity = "", id = 42);
    }
}

mod entity_without_id {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(entity = "user", ttl = "5m");
    }
}

mod id_without_entity {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(id = 42, ttl = "5m");
    }
}

mod key_is_empty {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "");
    }
}

fn main() {}
