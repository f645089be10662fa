mod refresh_ahead_on_a_receiver_that_is_not_clone {
    use hydracache::cached;

    struct Repo;

    impl Repo {
        #[cached(name = "repo.find", receiver = skip, ttl = "5m", refresh_ahead = "10%")]
        fn find(&self, id: u64) -> u64 {
            id
        }
    }
}

mod refresh_ahead_with_a_borrowed_argument_without_an_owned_form {
    use hydracache::{KeySegment, cached};

    #[derive(KeySegment)]
    struct Id(u64);

    #[cached(ttl = "5m", refresh_ahead = "1m")]
    async fn f(id: &Id) -> u64 {
        id.0
    }
}

fn main() {}
