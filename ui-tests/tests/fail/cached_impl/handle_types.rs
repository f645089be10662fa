mod handle_is_private {
    mod repo {
        pub struct Repo;

        #[hydracache::cached_impl]
        impl Repo {
            #[cached]
            fn find(id: u64) -> u64 {
                id
            }
        }
    }

    fn main() {
        let _ = repo::Repo::find_cache();
    }
}

mod handle_name_is_taken {
    use hydracache::cached_impl;

    struct Repo;

    #[cached_impl]
    impl Repo {
        #[cached]
        fn find(id: u64) -> u64 {
            id
        }

        fn find_cache() -> u64 {
            7
        }
    }
}

mod handles_of_two_traits_have_one_name {
    use hydracache::cached_impl;

    trait Users {
        fn find(id: u64) -> u64;
    }

    trait Orders {
        fn find(id: u64) -> u64;
    }

    struct Repo;

    #[cached_impl]
    impl Users for Repo {
        #[cached]
        fn find(id: u64) -> u64 {
            id
        }
    }

    #[cached_impl]
    impl Orders for Repo {
        #[cached]
        fn find(id: u64) -> u64 {
            id
        }
    }
}

fn main() {}
