mod ttl_closure_of_another_type {
    use hydracache::cached;

    #[cached(ttl = |value| *value)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod ttl_of_another_type {
    use hydracache::cached;

    #[cached(ttl = id)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod ttl_is_an_option {
    struct Provider {
        ttl: Option<std::time::Duration>,
    }

    #[hydracache::cached_impl(receiver = skip)]
    impl Provider {
        #[cached(ttl = self.ttl)]
        async fn flag(&self) -> bool {
            true
        }
    }
}

mod ttl_closure_returns_an_optional_duration {
    use std::time::SystemTime;

    #[hydracache::cached(ttl = |end| end.duration_since(SystemTime::now()).ok())]
    fn token() -> SystemTime {
        SystemTime::now()
    }
}

fn main() {}
