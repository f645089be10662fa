mod associated_function_with_self_type {
    use hydracache::cached;

    struct Repo;

    impl Repo {
        const START: u64 = 5;

        #[cached]
        fn f(id: u64) -> u64 {
            Self::START + id
        }
    }

    fn g() -> u64 {
        Repo::f(1)
    }
}

mod async_trait_without_the_block {
    use async_trait::async_trait;
    use hydracache::cached;

    #[async_trait]
    trait Users {
        async fn get(&self, id: u64) -> u64;
    }

    struct Repo;

    #[async_trait]
    impl Users for Repo {
        #[cached(receiver = skip)]
        async fn get(&self, id: u64) -> u64 {
            id
        }
    }
}

mod attribute_on_a_struct {
    use hydracache::cached;

    #[cached]
    pub struct User {
        id: u64,
    }

    fn g(user: User) -> u64 {
        user.id
    }
}

mod attribute_on_a_trait_method {
    use hydracache::cached;

    trait Users {
        #[cached(name = "f")]
        fn f(&self, id: u64) -> u64;
    }

    fn g(users: &impl Users) -> u64 {
        users.f(1)
    }
}

mod attribute_on_an_impl_block {
    use hydracache::cached;

    struct Repo;

    #[cached(name = "f")]
    impl Repo {
        fn f(&self, id: u64) -> u64 {
            id
        }
    }

    fn g() -> u64 {
        Repo.f(1)
    }
}

mod const_function {
    use hydracache::cached;

    #[cached]
    const fn f(id: u64) -> u64 {
        id
    }

    const SEVEN: u64 = f(7);
}

mod method_of_a_generic_impl_with_an_unknown_shape {
    use hydracache::cached;
    use serde::{Serialize, de::DeserializeOwned};

    struct Generic<T> {
        value: T,
    }

    impl<T: Clone + Serialize + DeserializeOwned + Send + Sync + 'static> Generic<T> {
        #[cached(name = "f", receiver = skip)]
        fn f(&self) -> T {
            self.value.clone()
        }
    }
}

mod method_with_exclusive_self {
    use hydracache::cached;

    struct Repo {
        tenant: u64,
    }

    impl Repo {
        #[cached(name = "f", receiver = skip)]
        fn f(&mut self, id: u64) -> u64 {
            self.tenant += id;
            self.tenant
        }
    }
}

mod method_without_name {
    use hydracache::cached;

    struct Repo;

    impl Repo {
        #[cached(receiver = skip)]
        fn f(&self, id: u64) -> u64 {
            id
        }
    }
}

fn main() {}
