mod argument_without_key_segment {
    use hydracache::cached_impl;

    struct Id(u64);

    struct Repo;

    #[cached_impl]
    impl Repo {
        #[cached(receiver = skip)]
        fn find(&self, id: Id) -> u64 {
            id.0
        }
    }
}

mod body_has_a_type_error {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl]
    impl Repo {
        #[cached(receiver = skip)]
        async fn find(&self, id: u64) -> u64 {
            id + self.tenant.letters()
        }
    }
}

mod receiver_without_key_segment {
    use hydracache::cached_impl;

    struct Tenant(u64);

    struct Repo {
        tenant: Tenant,
    }

    #[cached_impl]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id + self.tenant.0
        }
    }
}

mod refresh_ahead_on_a_receiver_that_is_not_clone {
    use hydracache::cached_impl;

    struct Repo;

    #[cached_impl(ttl = "5m")]
    impl Repo {
        #[cached(receiver = skip, refresh_ahead = "1m")]
        async fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod value_is_not_clone {
    use hydracache::cached_impl;

    #[derive(serde::Serialize, serde::Deserialize)]
    struct User(u64);

    struct Repo;

    #[cached_impl]
    impl Repo {
        #[cached]
        async fn find(id: u64) -> Result<User, String> {
            Ok(User(id))
        }
    }
}

fn main() {}
