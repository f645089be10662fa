mod skip_is_assigned {
    use hydracache::cached;

    #[cached(skip = id)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod skip_is_empty {
    use hydracache::cached;

    #[cached(skip())]
    fn f(id: u64) -> u64 {
        id
    }
}

mod skip_of_an_argument_where_none_is {
    use hydracache::cached;

    #[cached(skip(db))]
    fn f() -> u64 {
        5
    }
}

mod skip_of_an_expression {
    use hydracache::cached;

    #[cached(skip(user.id))]
    fn f(user: User) -> u64 {
        user.id
    }

    struct User {
        id: u64,
    }
}

mod skip_of_no_argument {
    use hydracache::cached;

    #[cached(skip(databse))]
    fn f(database: &str, id: u64) -> u64 {
        id + database.len() as u64
    }
}

mod skip_of_self {
    use hydracache::cached;

    struct Repo {
        tenant: u64,
    }

    impl Repo {
        #[cached(name = "f", skip(self))]
        fn f(&self, id: u64) -> u64 {
            self.tenant + id
        }
    }
}

mod skip_twice {
    use hydracache::cached;

    #[cached(skip(trace, trace))]
    fn f(id: u64, trace: bool) -> u64 {
        id + u64::from(trace)
    }
}

mod skip_without_list {
    use hydracache::cached;

    #[cached(skip)]
    fn f(id: u64) -> u64 {
        id
    }
}

fn main() {}
