mod loader_by_value_of_an_instance_that_is_not_clone {
    use hydracache::cached_impl;

    struct Repo(u64);

    #[cached_impl(name = "repo")]
    impl Repo {
        #[cached(receiver = skip, loader)]
        fn find(self, id: u64) -> u64 {
            id + self.0
        }
    }
}

mod loader_of_an_instance_that_is_not_sync {
    use hydracache::cached_impl;
    use std::cell::Cell;

    struct Repo(Cell<u64>);

    #[cached_impl(name = "repo")]
    impl Repo {
        #[cached(receiver = skip, loader)]
        fn find(&self, id: u64) -> u64 {
            id + self.0.get()
        }
    }
}

fn main() {}
