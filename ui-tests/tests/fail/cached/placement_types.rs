mod body_has_a_type_error {
    use hydracache::cached;

    #[cached]
    fn f(id: u64) -> u64 {
        id.to_string()
    }
}

mod method_of_a_trait_impl {
    use hydracache::cached;

    struct Repo;

    trait Users {
        fn f(&self, id: u64) -> u64;
    }

    impl Users for Repo {
        #[cached(name = "f", receiver = skip)]
        fn f(&self, id: u64) -> u64 {
            id
        }
    }
}

fn main() {}
