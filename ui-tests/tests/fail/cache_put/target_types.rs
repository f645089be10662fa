mod target_does_not_exist {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_team(id))]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod target_is_a_method_without_cached_impl {
    use hydracache::{cache_put, cached};

    struct Repo;

    impl Repo {
        #[cached(name = "repo.find", receiver = skip)]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }

    #[cache_put(Repo::find(id))]
    fn save_user(id: u64) -> u64 {
        id
    }
}

mod target_is_not_cached {
    use hydracache::cache_put;

    fn load_user(id: u64) -> String {
        id.to_string()
    }

    #[cache_put(load_user(id))]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod target_with_an_argument_of_another_type {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user("1"))]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod target_with_an_argument_too_many {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user(id, 5))]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

fn main() {}
