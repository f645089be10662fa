mod borrowed_argument_has_no_owned_form {
    use hydracache::cached;

    use hydracache::KeySegment;

    #[derive(KeySegment, serde::Serialize, serde::Deserialize)]
    struct Id(u64);

    #[cached(name = "f", loader)]
    async fn f(id: &Id) -> u64 {
        id.0
    }
}

mod provided_argument_is_not_clone {
    use hydracache::cached;

    struct Db(u64);

    #[cached(name = "f", skip(db), loader)]
    async fn f(db: Db, id: u64) -> u64 {
        db.0 + id
    }
}

mod provided_argument_is_not_sync {
    use hydracache::cached;

    use std::cell::Cell;

    #[cached(name = "f", skip(calls), loader)]
    fn f(calls: &Cell<u64>, id: u64) -> u64 {
        calls.set(calls.get() + 1);
        id
    }
}

fn main() {}
