mod attribute_of_a_method_is_assigned {
    use hydracache::cached_impl;

    struct Repo;

    #[cached_impl]
    impl Repo {
        #[cached = "5m"]
        fn find(id: u64) -> u64 {
            id
        }
    }
}

mod attribute_of_a_method_twice {
    use hydracache::cached_impl;

    struct Repo;

    #[cached_impl]
    impl Repo {
        #[cached(ttl = "5m")]
        #[cached(tags = ["repo"])]
        fn find(id: u64) -> u64 {
            id
        }
    }
}

mod attribute_on_a_function {
    use hydracache::cached_impl;

    #[cached_impl]
    fn find(id: u64) -> u64 {
        id
    }
}

mod attribute_on_a_module {
    use hydracache::cached_impl;

    #[cached_impl]
    mod repo {
        pub struct Repo;
    }
}

mod attribute_on_a_struct {
    use hydracache::cached_impl;

    #[cached_impl]
    struct Repo {
        tenant: u64,
    }
}

mod attribute_on_a_trait {
    use hydracache::cached_impl;

    #[cached_impl(name = "find")]
    trait Find {
        fn find(&self, id: u64) -> u64;
    }
}

mod block_is_empty {
    use hydracache::cached_impl;

    struct Repo;

    #[cached_impl(name = "repo")]
    impl Repo {}
}

mod impl_for_every_type {
    use hydracache::cached_impl;

    trait Find {
        fn find(&self, id: u64) -> u64;
    }

    #[cached_impl]
    impl<T: Send + Sync + 'static> Find for T {
        #[cached(receiver = skip)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod impl_of_a_pointer_to_a_trait {
    use hydracache::cached_impl;

    trait Find {
        fn find(&self, id: u64) -> u64;
    }

    #[cached_impl]
    impl Find for dyn Send {
        #[cached(receiver = skip)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod impl_of_a_reference {
    use hydracache::cached_impl;

    trait Find {
        fn find(&self, id: u64) -> u64;
    }

    struct Repo;

    #[cached_impl]
    impl Find for &Repo {
        #[cached(receiver = skip)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod impl_of_a_trait_with_a_parameter_of_its_own {
    use hydracache::cached_impl;

    trait Find<K> {
        fn find(&self, id: u64) -> u64;
    }

    struct Repo;

    #[cached_impl]
    impl<K> Find<K> for Repo {
        #[cached(receiver = skip)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod impl_of_a_type_of_another_crate {
    use hydracache::cached_impl;

    trait Find {
        fn find(&self, id: u64) -> u64;
    }

    #[cached_impl]
    impl Find for std::path::PathBuf {
        #[cached(receiver = skip)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod impl_of_a_type_of_the_language {
    use hydracache::cached_impl;

    trait Find {
        fn find(&self, id: u64) -> u64;
    }

    #[cached_impl]
    impl Find for Vec<u64> {
        #[cached(receiver = skip)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }

    #[cached_impl]
    impl Find for (u64, u64) {
        #[cached(receiver = skip)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod no_method_is_cached {
    use hydracache::cached_impl;

    struct Repo;

    #[cached_impl]
    impl Repo {
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

fn main() {}
