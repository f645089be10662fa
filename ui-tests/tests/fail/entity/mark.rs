mod field_is_marked_twice {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user")]
    struct User {
        #[hydracache(id, id)]
        id: i64,
        name: String,
    }
}

mod ignore_case_with_a_value {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "account", id = String, ignore_case = true)]
    struct Account;
}

mod mark_is_missing {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user")]
    struct User {
        #[hydracache(id)]
        id: i64,
        #[hydracache("tenant")]
        tenant: u8,
        name: String,
    }
}

mod mark_is_unknown {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user")]
    struct User {
        #[hydracache(id)]
        id: i64,
        #[hydracache(key)]
        key: u8,
        name: String,
    }
}

mod mark_on_a_variant {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "page", id = u64)]
    enum Page {
        #[hydracache(id)]
        Full(u64),
        Empty,
    }
}

mod mark_says_nothing {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", id = i64)]
    struct User {
        #[hydracache()]
        id: i64,
        name: String,
    }
}

mod mark_with_a_slip {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user")]
    struct User {
        #[hydracache(id)]
        id: i64,
        #[hydracache(tennant)]
        tenant: u8,
        name: String,
    }
}

mod mark_with_a_value {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user")]
    struct User {
        #[hydracache(id = i64)]
        id: i64,
        name: String,
    }
}

mod mark_without_parentheses {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user")]
    struct User {
        #[hydracache]
        id: i64,
        name: String,
    }
}

mod tenant_on_the_type {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", tenant = tenant)]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod two_tenants {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user")]
    struct User {
        #[hydracache(id)]
        id: i64,
        #[hydracache(tenant)]
        a: u8,
        #[hydracache(tenant)]
        b: u8,
        name: String,
    }
}

mod untracked_on_a_number {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "team", id = u64)]
    struct Team(#[hydracache(untracked)] u64);
}

mod untracked_on_a_variant {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "team", id = u64)]
    enum Team {
        #[hydracache(untracked)]
        Merged(Vec<Team>),
    }
}

mod untracked_on_the_type {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "team", id = u64, untracked)]
    struct Team(Vec<Team>);
}

mod untracked_with_a_value {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "team", id = u64)]
    struct Team(#[hydracache(untracked = true)] Vec<Team>);
}

fn main() {}
