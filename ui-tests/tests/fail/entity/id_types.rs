mod id_is_a_type_parameter_without_key_segment {
    use hydracache::HydraCacheEntity;

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user")]
    struct User<T> {
        #[hydracache(id)]
        id: T,
    }
}

mod id_of_the_type_without_key_segment {
    use hydracache::HydraCacheEntity;

    struct Id(u64);

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user", id = Id)]
    struct User {
        name: String,
    }
}

mod id_without_key_segment {
    use hydracache::HydraCacheEntity;

    struct Id(u64);

    #[derive(HydraCacheEntity)]
    #[hydracache(entity = "user")]
    struct User {
        #[hydracache(id)]
        id: Id,
    }
}

fn main() {}
