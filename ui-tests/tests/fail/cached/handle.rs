mod handle_is_a_keyword {
    use hydracache::cached;

    #[cached(handle = type)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod handle_is_a_path {
    use hydracache::cached;

    #[cached(handle = users::f)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod handle_is_a_text {
    use hydracache::cached;

    #[cached(handle = "f_cache")]
    fn f(id: u64) -> u64 {
        id
    }
}

mod handle_on_a_method {
    use hydracache::cached;

    struct Repo {
        tenant: u64,
    }

    impl Repo {
        #[cached(name = "f", receiver = skip, handle = f_cache)]
        fn f(&self, id: u64) -> u64 {
            self.tenant + id
        }
    }
}

mod handle_without_value {
    use hydracache::cached;

    #[cached(handle)]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
