mod cache_is_a_number {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl(cache = 7)]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod cache_is_empty {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl(cache = "")]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod cache_of_another_type {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl(cache = 7 as u64)]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod crate_is_a_text {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl(crate = "hydracache")]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod key_is_assigned_nothing {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl(ttl =, name = "repo")]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod key_is_missing {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl("repo")]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod key_without_value {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl(name)]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod missing_comma {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl(name = "repo" ttl = "5m")]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod name_is_a_number {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl(name = 7)]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod name_is_empty {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl(name = "")]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod repeated_key {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl(ttl = "5m", ttl = "6m")]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod ttl_closure_of_two {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl(ttl = |a, b| a)]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod ttl_is_no_duration {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl(ttl = "soon")]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod ttl_is_zero {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl(ttl = "0s")]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod unknown_key {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl(weight = 3)]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod unknown_key_with_a_slip {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl(nmae = "repo")]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

fn main() {}
