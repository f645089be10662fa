mod attribute_on_a_struct {
    use hydracache::cache_put;

    #[cache_put(get_user(1))]
    struct User;
}

mod attribute_on_a_trait_method {
    use hydracache::cache_put;

    trait Users {
        #[cache_put(get_user(id))]
        fn save(&self, id: u64) -> String;
    }

    fn g(users: &impl Users) -> String {
        users.save(1)
    }
}

mod const_function {
    use hydracache::cache_put;

    #[cache_put(get_user(id))]
    const fn save(id: u64) -> u64 {
        id
    }
}

mod crate_is_a_text {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user(id), crate = "hydracache")]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod in_a_transaction {
    use hydracache::{cache_put, cached};

    struct Transaction<'a>(&'a str);

    #[cached]
    async fn get_user(id: u64) -> u64 {
        id
    }

    #[cache_put(get_user(id))]
    async fn save_user(tx: &mut Transaction<'_>, id: u64) -> u64 {
        let _ = tx;
        id
    }
}

mod key_of_invalidates {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user(id), tags = ["users"])]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod key_without_value {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user(id), returns)]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod missing_comma {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user(id) returns = "result")]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod nothing_is_named {
    use hydracache::cache_put;

    #[cache_put()]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod only_a_key {
    use hydracache::cache_put;

    #[cache_put(returns = "result")]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod repeated_key {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user(id), returns = "result", returns = "result")]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

mod unknown_key {
    use hydracache::{cache_put, cached};

    #[cached]
    async fn get_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }

    #[cache_put(get_user(id), return = "result")]
    async fn save_user(id: u64) -> Result<String, String> {
        Ok(id.to_string())
    }
}

fn main() {}
