mod receiver_is_a_text {
    use hydracache::cached;

    struct Repo {
        tenant: u64,
    }

    impl Repo {
        #[cached(name = "f", receiver = "skip")]
        fn f(&self, id: u64) -> u64 {
            self.tenant + id
        }
    }
}

mod receiver_is_forgotten {
    use hydracache::cached;

    struct Repo {
        tenant: u64,
    }

    impl Repo {
        #[cached(name = "f")]
        fn f(&self, id: u64) -> u64 {
            self.tenant + id
        }
    }
}

mod receiver_on_a_free_function {
    use hydracache::cached;

    #[cached(receiver = self.tenant)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod receiver_skip_on_a_free_function {
    use hydracache::cached;

    #[cached(receiver = skip)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod receiver_without_self {
    use hydracache::cached;

    struct Repo {
        tenant: u64,
    }

    impl Repo {
        #[cached(name = "f", receiver = id)]
        fn f(&self, id: u64) -> u64 {
            self.tenant + id
        }
    }
}

mod receiver_without_value {
    use hydracache::cached;

    struct Repo {
        tenant: u64,
    }

    impl Repo {
        #[cached(name = "f", receiver)]
        fn f(&self, id: u64) -> u64 {
            self.tenant + id
        }
    }
}

fn main() {}
