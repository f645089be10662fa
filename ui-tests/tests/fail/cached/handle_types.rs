mod handle_has_no_such_function {
    use hydracache::cached;

    #[cached]
    fn get_user(id: u64) -> u64 {
        id
    }

    fn forget(id: u64) {
        get_user::invalidat(id).fire();
    }
}

mod handle_is_private {
    mod users {
        #[hydracache::cached]
        fn get_user(id: u64) -> u64 {
            id
        }
    }

    fn forget(id: u64) {
        users::get_user::invalidate(id).fire();
    }
}

mod handle_key_of_another_type {
    use hydracache::cached;

    #[cached(key = "user:{id}")]
    fn get_user(region: &str, id: u64) -> u64 {
        id + region.len() as u64
    }

    fn forget(region: &str) {
        get_user::invalidate(region).fire();
    }
}

mod handle_key_with_too_many_arguments {
    use hydracache::cached;

    #[cached(key = "user:{id}")]
    fn get_user(region: &str, id: u64) -> u64 {
        id + region.len() as u64
    }

    fn forget(region: &str, id: u64) {
        get_user::invalidate(region, id).fire();
    }
}

fn main() {}
