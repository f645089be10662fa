mod column_is_a_number {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user")]
    struct User {
        #[hydracache(id, column = 7)]
        id: i64,
        name: String,
    }
}

mod column_is_empty {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user")]
    struct User {
        #[hydracache(id, column = "")]
        id: i64,
        name: String,
    }
}

mod column_on_the_type {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", column = "user_id")]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod column_twice {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user")]
    struct User {
        #[hydracache(id, column = "a", column = "b")]
        id: i64,
        name: String,
    }
}

mod column_without_a_mark {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", id = i64)]
    struct User {
        #[hydracache(column = "user_id")]
        id: i64,
        name: String,
    }
}

mod column_without_value {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user")]
    struct User {
        #[hydracache(id, column)]
        id: i64,
        name: String,
    }
}

mod field_without_a_name_in_a_table {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", table = "users")]
    struct User(#[hydracache(id)] i64, #[hydracache(tenant)] u32);
}

mod table_has_an_empty_part {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", table = "app.")]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod table_is_a_number {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", table = 7)]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod table_is_empty {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", table = "")]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

fn main() {}
