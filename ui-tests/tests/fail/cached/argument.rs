mod argument_is_a_transaction {
    use hydracache::cached;

    struct Transaction<'a>(&'a str);

    #[cached(key = "{id}")]
    async fn read(tx: &mut Transaction<'_>, id: u64) -> u64 {
        let _ = tx;
        id
    }
}

mod argument_is_mutable {
    use hydracache::cached;

    #[cached(key = "{id}")]
    async fn read(connection: &mut String, id: u64) -> u64 {
        connection.push('x');
        id
    }
}

mod mutable_argument_has_no_name {
    use hydracache::cached;

    #[cached(key = "{id}")]
    fn read(_: &mut String, id: u64) -> u64 {
        id
    }
}

mod connection_with_a_load_that_outlives_its_caller {
    use hydracache::cached;

    #[cached(skip(connection), ttl = "1m", refresh_ahead = "10s")]
    async fn read(connection: &mut String, id: u64) -> u64 {
        connection.push('x');
        id
    }
}

fn main() {}
