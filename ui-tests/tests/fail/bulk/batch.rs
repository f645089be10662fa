mod without_bulk {
    #[hydracache::cached(batch)]
    async fn f(id: u64) -> u64 {
        id
    }
}

mod of_one_key {
    #[hydracache::cached(bulk = ids, batch = 1)]
    async fn f(ids: &[u64]) -> std::collections::HashMap<u64, u8> {
        ids.iter().map(|id| (*id, 1)).collect()
    }
}

mod is_a_text {
    #[hydracache::cached(bulk = ids, batch = "many")]
    async fn f(ids: &[u64]) -> std::collections::HashMap<u64, u8> {
        ids.iter().map(|id| (*id, 1)).collect()
    }
}

mod blocking {
    #[hydracache::cached(bulk = ids, batch)]
    fn f(ids: &[u64]) -> std::collections::HashMap<u64, u8> {
        ids.iter().map(|id| (*id, 1)).collect()
    }
}

mod with_a_connection {
    struct Connection;

    #[hydracache::cached(bulk = ids, batch, skip(conn))]
    async fn f(conn: &mut Connection, ids: &[u64]) -> std::collections::HashMap<u64, u8> {
        ids.iter().map(|id| (*id, 1)).collect()
    }
}

mod borrowed_keys {
    #[hydracache::cached(bulk = ids, batch)]
    async fn f<'a>(ids: &[&'a str]) -> std::collections::HashMap<&'a str, u8> {
        ids.iter().map(|id| (*id, 1)).collect()
    }
}

mod refresh_without_a_handle {
    #[hydracache::cached(bulk = ids, ttl = "5m", refresh_ahead = "1m", handle = none)]
    async fn f(ids: &[u64]) -> std::collections::HashMap<u64, u8> {
        ids.iter().map(|id| (*id, 1)).collect()
    }
}

mod timeout_with_entries {
    #[hydracache::cached]
    async fn g(id: u64) -> u8 {
        id as u8
    }

    #[hydracache::cached(bulk = ids, entries = g(*ids), wait_timeout = "1s")]
    async fn f(ids: &[u64]) -> std::collections::HashMap<u64, u8> {
        ids.iter().map(|id| (*id, 1)).collect()
    }
}

mod refresh_without_the_block {
    #[derive(Clone)]
    struct Rows;

    impl Rows {
        #[hydracache::cached(name = "f", receiver = skip, bulk = ids, ttl = "5m", refresh_ahead = "1m")]
        async fn f(&self, ids: &[u64]) -> std::collections::HashMap<u64, u8> {
            ids.iter().map(|id| (*id, 1)).collect()
        }
    }
}

mod without_batch {
    #[hydracache::cached(bulk = ids, batch_window = "10ms")]
    async fn f(ids: &[u64]) -> std::collections::HashMap<u64, u8> {
        ids.iter().map(|id| (*id, 1)).collect()
    }
}

mod computed_times {
    const TIME: std::time::Duration = std::time::Duration::from_secs(1);

    #[hydracache::cached(bulk = ids, batch, batch_window = TIME, load_timeout = TIME, wait_timeout = TIME)]
    async fn f(ids: &[u64]) -> Result<std::collections::HashMap<u64, u8>, hydracache::LoadError> {
        Ok(ids.iter().map(|id| (*id, 1)).collect())
    }
}

fn main() {}
