mod target_is_a_method_call {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(users.get_user(id))]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod target_is_a_number {
    use hydracache::invalidates;

    #[invalidates(42)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod target_is_assigned {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id) = result)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod target_is_no_call {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod target_is_unreadable {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id), => id)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

fn main() {}
