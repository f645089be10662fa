mod target_is_a_name_with_a_value {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user = id)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod target_is_all {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(all(get_user))]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod target_is_no_call {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod target_is_unreadable {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(=> get_user)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod target_names_the_result {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user(result.len() as u64))]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod two_targets {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user(id), get_user(id + 1))]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

fn main() {}
