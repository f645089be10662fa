mod key_is_not_clone {
    use hydracache::cached;

    use hydracache::KeySegment;

    #[derive(PartialEq, Eq, Hash, KeySegment)]
    struct Id(u64);

    #[cached(bulk = ids, by = |id| Id(*id))]
    async fn f(ids: &[Id]) -> Vec<u64> {
        ids.iter().map(|id| id.0).collect()
    }
}

mod key_is_not_hash {
    use hydracache::cached;

    use hydracache::KeySegment;

    #[derive(Clone, KeySegment)]
    struct Id(u64);

    #[cached(bulk = ids, by = |id| Id(*id))]
    async fn f(ids: &[Id]) -> Vec<u64> {
        ids.iter().map(|id| id.0).collect()
    }
}

mod key_without_key_segment {
    use std::collections::HashMap;

    use hydracache::cached;

    #[derive(Clone, PartialEq, Eq, Hash)]
    struct Id(u64);

    #[cached(bulk = ids)]
    async fn f(ids: &[Id]) -> HashMap<Id, u64> {
        ids.iter().map(|id| (id.clone(), id.0)).collect()
    }
}

mod map_of_other_keys {
    use std::collections::HashMap;

    use hydracache::cached;

    #[cached(bulk = ids)]
    async fn f(ids: &[u64]) -> HashMap<String, u64> {
        ids.iter().map(|id| (id.to_string(), *id)).collect()
    }
}

mod other_argument_is_not_clone {
    use std::collections::HashMap;

    use hydracache::cached;

    struct Db;

    #[cached(bulk = ids, skip(db))]
    async fn f(db: Db, ids: &[u64]) -> HashMap<u64, u64> {
        let _ = db;
        ids.iter().map(|id| (*id, *id)).collect()
    }
}

mod value_is_not_clone {
    use std::collections::HashMap;

    use hydracache::cached;

    #[derive(serde::Serialize, serde::Deserialize)]
    struct User(u64);

    #[cached(bulk = ids)]
    async fn f(ids: &[u64]) -> HashMap<u64, User> {
        ids.iter().map(|id| (*id, User(*id))).collect()
    }
}

fn main() {}
