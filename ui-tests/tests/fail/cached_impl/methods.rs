mod method_with_exclusive_self {
    use hydracache::cached_impl;

    struct Repo {
        reads: u64,
    }

    #[cached_impl]
    impl Repo {
        #[cached(receiver = skip)]
        fn find(&mut self, id: u64) -> u64 {
            self.reads += 1;
            id
        }
    }
}

mod mistakes_in_several_methods {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl(nmae = "repo")]
    impl Repo {
        #[cached(key = "{idd}")]
        fn find(&self, id: u64) -> u64 {
            id + self.tenant
        }

        #[cached(receiver = skip)]
        fn fine(&self, id: u64) -> u64 {
            id
        }

        #[cached(receiver = skip, ttl = "soon")]
        async fn other(&self, id: u64) -> u64 {
            id
        }
    }
}

mod receiver_is_forgotten {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl]
    impl Repo {
        #[cached]
        fn find(&self, id: u64) -> u64 {
            id + self.tenant
        }
    }
}

mod refresh_ahead_is_as_long_as_the_ttl_of_the_block {
    use hydracache::cached_impl;

    struct Repo;

    #[cached_impl(ttl = "1m")]
    impl Repo {
        #[cached(refresh_ahead = "1m")]
        async fn find(id: u64) -> u64 {
            id
        }
    }
}

mod template_with_a_slip_above_async_trait {
    use async_trait::async_trait;
    use hydracache::cached_impl;

    #[async_trait]
    trait Find {
        async fn find(&self, id: u64) -> u64;
    }

    struct Repo;

    #[cached_impl]
    #[async_trait]
    impl Find for Repo {
        #[cached(key = "{idd}")]
        async fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod template_with_a_slip_below_async_trait {
    use async_trait::async_trait;
    use hydracache::cached_impl;

    #[async_trait]
    trait Find {
        async fn find(&self, id: u64) -> u64;
    }

    struct Repo;

    #[async_trait]
    #[cached_impl]
    impl Find for Repo {
        #[cached(key = "{idd}")]
        async fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

fn main() {}
