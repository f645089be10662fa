mod value_is_not_clone {
    use hydracache::{cache_put, cached};

    struct User(String);

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user(id) = user)]
    async fn save_user(id: u64, user: User) -> Result<(), String> {
        drop((id, user));
        Ok(())
    }
}

mod value_names_no_argument {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user(id) = user)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod value_of_a_function_that_returns_nothing {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user(id))]
    async fn save_user(id: u64) {
        let _ = id;
    }
}

mod value_of_another_type {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user(id) = id)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod value_of_the_function_is_of_another_type {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user(id))]
    async fn save_user(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

fn main() {}
