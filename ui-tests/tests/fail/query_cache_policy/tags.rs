mod tag_is_a_number {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", tag = 7);
    }
}

mod tag_is_empty {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", tag = "");
    }
}

mod tags_are_a_text {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", tags = "users");
    }
}

mod tags_are_empty {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", tags = []);
    }
}

mod tags_hold_what_is_no_text {
    use hydracache_db::query_cache_policy;

    fn main() {
        let _ = query_cache_policy!(key = "a", tags = ["users", "", 7]);
    }
}

fn main() {}
