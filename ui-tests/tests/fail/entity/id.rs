mod id_alone_on_the_type {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", id)]
    struct User {
        id: i64,
        name: String,
    }
}

mod id_column_beside_a_marked_id {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", id_column = "user_id")]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod id_column_is_empty {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", id = i64, id_column = "")]
    struct User;
}

mod id_in_a_variant {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "page")]
    enum Page {
        Full {
            #[hydracache(id)]
            id: u64,
        },
        Empty,
    }
}

mod id_is_a_text {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", id = "i64")]
    struct User {
        id: i64,
        name: String,
    }
}

mod id_is_forgotten {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user")]
    struct User {
        id: i64,
        name: String,
    }
}

mod id_is_said_twice {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", id = i64)]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod two_ids {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user")]
    struct User {
        #[hydracache(id)]
        id: i64,
        #[hydracache(id)]
        other: i64,
        name: String,
    }
}

fn main() {}
