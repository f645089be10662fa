mod body_has_a_type_error {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id))]
    async fn save_user(id: u64) -> Result<String, String> {
        id
    }
}

mod body_uses_what_a_target_took {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    fn takes(user: String) -> u64 {
        user.len() as u64
    }

    #[invalidates(get_user(takes(user)))]
    async fn save_user(user: String) -> Result<String, String> {
        Ok(user)
    }
}

mod method_of_a_block_without_cached_impl {
    use hydracache::{cached, invalidates};

    struct Repo;

    impl Repo {
        #[cached(name = "repo.find", receiver = skip)]
        fn find(&self, id: u64) -> u64 {
            id
        }

        #[invalidates(Self::find(id))]
        fn update(&self, id: u64) {
            let _ = id;
        }
    }

    #[invalidates(Repo::find(id))]
    fn update(id: u64) {
        let _ = id;
    }
}

mod method_whose_handle_is_left_out {
    use hydracache::cached_impl;

    struct Repo;

    #[cached_impl]
    impl Repo {
        #[cached(receiver = skip, handle = none)]
        fn find(&self, id: u64) -> u64 {
            id
        }

        #[hydracache::invalidates(Self::find(id))]
        fn update(&self, id: u64) {
            let _ = id;
        }
    }
}

mod method_with_a_wrong_argument {
    use hydracache::cached_impl;

    struct Repo {
        tenant: u64,
    }

    #[cached_impl]
    impl Repo {
        #[cached(receiver = self.tenant)]
        fn find(&self, id: u64) -> u64 {
            id
        }

        #[hydracache::invalidates(Self::find(id))]
        fn update(&self, id: u64) {
            let _ = id;
        }
    }
}

mod target_does_not_exist {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_usr(id))]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod target_is_a_method_without_cached_impl {
    use hydracache::{cached, invalidates};

    struct Repo;

    impl Repo {
        #[cached(name = "repo.find", receiver = skip)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }

    #[invalidates(Repo::find(id))]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod target_is_not_cached {
    use hydracache::invalidates;

    fn load_user(id: u64) -> u64 {
        id
    }

    #[invalidates(load_user(id))]
    async fn save_user(id: u64) -> u64 {
        id
    }
}

mod target_names_a_field_the_result_has_not {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(result.id), new_row)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod target_names_no_argument {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(user.id))]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod target_with_an_argument_of_another_type {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(name))]
    async fn save_user(name: &str) -> Result<(), String> {
        drop(name.to_owned());
        Ok(())
    }
}

mod target_with_an_argument_too_many {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id, id))]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod target_without_its_argument {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user())]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

fn main() {}
