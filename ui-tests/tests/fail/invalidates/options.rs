mod attribute_on_a_struct {
    use hydracache::invalidates;

    #[invalidates(tags = ["users"])]
    struct User;
}

mod attribute_on_a_trait_method {
    use hydracache::invalidates;

    trait Users {
        #[invalidates(tags = ["users"])]
        fn save(&self, id: u64);
    }

    fn g(users: &impl Users) {
        users.save(1);
    }
}

mod cache_is_a_number {
    use hydracache::invalidates;

    #[invalidates(tags = ["users"], cache = 3)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod cache_is_empty {
    use hydracache::invalidates;

    #[invalidates(tags = ["users"], cache = "")]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod cache_without_tags {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id), cache = "sessions")]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod const_function {
    use hydracache::invalidates;

    #[invalidates(tags = ["users"])]
    const fn save(id: u64) -> u64 {
        id
    }
}

mod crate_is_a_text {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id), crate = "hydracache")]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod key_is_assigned_nothing {
    use hydracache::invalidates;

    #[invalidates(tags = ["users"], at =, cache =)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod key_without_value {
    use hydracache::invalidates;

    #[invalidates(tags)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod key_without_value_at_the_end {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id), at)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod missing_comma {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id) at = "always")]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod mistakes_at_once {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user, tags = [], at = "never", when = 5, colour = "red")]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod nothing_is_named {
    use hydracache::invalidates;

    #[invalidates()]
    fn save(id: u64) -> u64 {
        id
    }
}

mod only_a_condition {
    use hydracache::invalidates;

    #[invalidates(when = |user| user.is_empty())]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod repeated_key {
    use hydracache::invalidates;

    #[invalidates(tags = ["users"], tags = ["teams"])]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod returns_is_unknown {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id), returns = "maybe")]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod returns_result_and_is_none {
    use hydracache::{cached, invalidates};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[invalidates(get_user(id), returns = "result")]
    fn save_user(id: u64) -> u64 {
        id
    }
}

mod unknown_key {
    use hydracache::invalidates;

    #[invalidates(tag = ["users"])]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod unknown_key_like_none {
    use hydracache::invalidates;

    #[invalidates(colour = "red")]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod within_is_not_a_duration {
    #[hydracache::invalidates(tags = ["users"], within = "soon")]
    fn save() {}
}

mod within_lacks_a_unit {
    #[hydracache::invalidates(tags = ["users"], within = 10)]
    fn save() {}
}

mod within_is_a_closure {
    #[hydracache::invalidates(tags = ["users"], within = |lag| *lag)]
    fn save() -> std::time::Duration {
        std::time::Duration::ZERO
    }
}

mod within_uses_the_result {
    #[hydracache::invalidates(tags = ["users"], within = *result)]
    fn save() -> std::time::Duration {
        std::time::Duration::ZERO
    }
}

fn main() {}
