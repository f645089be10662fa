mod cache_of_another_type {
    use hydracache::invalidates;

    #[invalidates(tags = ["users"], cache = id)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod returns_result_and_is_a_struct {
    use hydracache::{cached, invalidates};

    struct User(u64);

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id), returns = "result")]
    fn save_user(id: u64) -> User {
        User(id)
    }
}

mod within_of_another_type {
    #[hydracache::invalidates(tags = ["users"], within = seconds)]
    fn save(seconds: u64) -> u64 {
        seconds
    }
}

fn main() {}
