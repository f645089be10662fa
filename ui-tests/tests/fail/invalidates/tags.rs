mod tag_is_a_closure {
    use hydracache::invalidates;

    #[invalidates(tags = [|user| user])]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod tag_is_a_number {
    use hydracache::invalidates;

    #[invalidates(tags = [5])]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod tag_is_empty {
    use hydracache::invalidates;

    #[invalidates(tags = ["users", ""])]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod tag_template_is_not_closed {
    use hydracache::invalidates;

    #[invalidates(tags = ["user:{id"])]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod tag_template_names_no_argument {
    use hydracache::invalidates;

    #[invalidates(tags = ["user:{di}"])]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod tags_are_a_closure {
    use hydracache::invalidates;

    #[invalidates(tags = |user| [user.clone()])]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod tags_are_a_text {
    use hydracache::invalidates;

    #[invalidates(tags = "users")]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod tags_are_empty {
    use hydracache::invalidates;

    #[invalidates(tags = [])]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

fn main() {}
