mod generic_value_without_bounds {
    use hydracache::cached;

    #[cached(skip(make))]
    fn f<T>(id: u64, make: fn(u64) -> T) -> T {
        make(id)
    }
}

mod value_has_nothing_of_serde {
    use hydracache::cached;

    #[derive(Clone)]
    struct Pattern(String);

    #[cached(tier_only)]
    async fn f(text: &str) -> Pattern {
        Pattern(text.to_owned())
    }
}

mod value_in_a_result_is_not_clone {
    use hydracache::cached;

    #[derive(serde::Serialize, serde::Deserialize)]
    struct User {
        id: u64,
    }

    #[cached]
    async fn f(id: u64) -> Result<User, String> {
        Ok(User { id })
    }
}

mod value_is_not_clone {
    use hydracache::cached;

    #[derive(serde::Serialize, serde::Deserialize)]
    struct User {
        id: u64,
    }

    #[cached]
    fn f(id: u64) -> User {
        User { id }
    }
}

mod value_is_not_deserialize {
    use hydracache::cached;

    #[derive(Clone, serde::Serialize)]
    struct User {
        id: u64,
    }

    #[cached(tier_only)]
    fn f(id: u64) -> Option<User> {
        Some(User { id })
    }
}

mod value_is_not_send {
    use hydracache::cached;

    use std::rc::Rc;

    #[cached(memory_only)]
    fn f(id: u64) -> Rc<u64> {
        Rc::new(id)
    }
}

mod value_is_not_serialize {
    use hydracache::cached;

    #[derive(Clone, serde::Deserialize)]
    struct User {
        id: u64,
    }

    #[cached(tier_only)]
    async fn f(id: u64) -> Result<User, String> {
        Ok(User { id })
    }
}

mod value_of_a_method_is_not_clone {
    use hydracache::cached;

    #[derive(serde::Serialize, serde::Deserialize)]
    struct User {
        id: u64,
    }

    struct Repo;

    impl Repo {
        #[cached(name = "f", receiver = skip)]
        async fn f(&self, id: u64) -> User {
            User { id }
        }
    }
}

fn main() {}
