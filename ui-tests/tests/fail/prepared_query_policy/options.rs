mod collection_is_given {
    use hydracache_db::prepared_query_policy;

    fn main() {
        let _ = prepared_query_policy!(entity = "user", collection = "users");
    }
}

mod id_is_given {
    use hydracache_db::prepared_query_policy;

    fn main() {
        let _ = prepared_query_policy!(entity = "user", id = 42);
    }
}

mod key_is_given {
    use hydracache_db::prepared_query_policy;

    fn main() {
        let _ = prepared_query_policy!(entity = "user", key = "user:42");
    }
}

mod several_mistakes_at_once {
    use hydracache_db::prepared_query_policy;

    fn main() {
        let _ = prepared_query_policy!(id = 42, key = "a", ttl_secs = 0, preset = read, tags = []);
    }
}

mod unknown_key {
    use hydracache_db::prepared_query_policy;

    fn main() {
        let _ = prepared_query_policy!(entity = "user", colection_tag = "users");
    }
}

fn main() {}
