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

mod target_has_a_wildcard {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn list(board: u64, page: u64) -> Vec<u64> {
        vec![board, page]
    }

    #[invalidates(list(..))]
    async fn clear_boards() {}

    #[invalidates(list(board, _))]
    async fn post(board: u64) {
        let _ = board;
    }

    #[invalidates(for board in boards { self::list(*board, ..) })]
    async fn cross_post(boards: &[u64]) {
        let _ = boards;
    }
}

fn main() {}
