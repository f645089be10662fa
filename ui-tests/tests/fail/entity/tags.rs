mod tag_is_a_number {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", tags = [7])]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod tag_is_an_expression {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", tags = [team()])]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod tag_is_empty {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", tags = [""])]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod tag_template_is_not_closed {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", tags = ["name:{name"])]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod tag_template_names_no_field {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", tags = ["team:{team}"])]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod tag_template_of_a_tuple {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", tags = ["name:{name}"])]
    struct User(#[hydracache(id)] i64, String);
}

mod tag_template_of_an_enum {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "page", id = u64, tags = ["text:{text}"])]
    enum Page {
        Full { text: String },
        Empty,
    }
}

mod tag_template_with_a_slip {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", tags = ["name:{nmae}"])]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod tags_are_a_text {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", tags = "team")]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

mod tags_are_empty {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", tags = [])]
    struct User {
        #[hydracache(id)]
        id: i64,
        name: String,
    }
}

fn main() {}
