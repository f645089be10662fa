mod attribute_is_assigned {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache = "user"]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod attribute_says_nothing {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache()]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod attribute_without_parentheses {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod collection_is_a_number {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", collection = 7)]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod collection_is_empty {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", collection = "")]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod crate_is_a_text {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", crate = "hydracache")]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod derive_on_a_union {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "bits", id = u32)]
    union Bits {
        #[hydracache(id)]
        number: u32,
        float: f32,
    }
}

mod entity_is_a_number {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = 7)]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod entity_is_empty {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "")]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod entity_is_forgotten {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(collection = "users")]
    struct User {
        #[hydracache(id)]
        id: i64,
    }
}

mod key_is_missing {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache("user")]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod key_without_value {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", collection)]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod missing_comma {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user" collection = "users")]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod nothing_is_said {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    struct User {
        id: i64,
    }
}

mod repeated_key {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", entity = "users")]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod repeated_key_in_two_attributes {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user")]
    #[hydracache(entity = "users")]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod several_mistakes_at_once {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(colection = "users", tags = ["team:{team}"])]
    struct User {
        id: i64,
        #[hydracache(tennant)]
        company: u32,
    }
}

mod unknown_key {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", ttl = "5m")]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod unknown_key_with_a_slip {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", colection = "users")]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

fn main() {}
