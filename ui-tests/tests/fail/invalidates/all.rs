mod all_of_a_call {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(all(get_user(id)))]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod all_of_a_text {
    use hydracache::invalidates;

    #[invalidates(all("users.get"))]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod all_of_nothing {
    use hydracache::invalidates;

    #[invalidates(all())]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod all_with_arguments {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(all(get_user, id))]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

fn main() {}
