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

fn main() {}
