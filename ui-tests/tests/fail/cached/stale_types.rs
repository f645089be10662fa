mod stale_on_error_on_a_struct {
    use hydracache::cached;

    #[derive(Clone, serde::Serialize, serde::Deserialize)]
    struct User(u64);

    #[cached(ttl = "5m", stale_on_error = "1h")]
    async fn f(id: u64) -> User {
        User(id)
    }
}

mod stale_while_revalidate_with_an_argument_that_is_not_clone {
    use hydracache::cached;

    struct Db(u64);

    #[cached(ttl = "5m", stale_while_revalidate = "1m", skip(db))]
    async fn f(db: &Db, id: u64) -> u64 {
        db.0 + id
    }
}

mod stale_on_error_is_optional {
    const GRACE: Option<std::time::Duration> = None;

    #[hydracache::cached(ttl = "1m", stale_on_error = GRACE)]
    fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

fn main() {}
