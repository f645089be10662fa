mod returns_is_a_word {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user(id), returns = result)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod returns_result_and_is_none {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user(id), returns = "result")]
    fn save_user(id: u64) -> String {
        id.to_string()
    }
}

mod value_is_missing {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user(id) =)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

fn main() {}
