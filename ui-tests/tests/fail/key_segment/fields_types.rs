mod derive_on_a_function {
    use hydracache::KeySegment;

    #[derive(KeySegment)]
    fn id() -> u64 {
        1
    }
}

mod field_borrows_what_has_no_key_segment {
    use hydracache::KeySegment;

    struct Team;

    #[derive(KeySegment)]
    struct Scope<'a>(&'a Team, u8);
}

mod field_without_key_segment {
    use hydracache::KeySegment;

    #[derive(KeySegment)]
    struct Price {
        amount: std::fs::File,
        currency: String,
    }
}

mod field_of_a_variant_without_key_segment {
    use hydracache::KeySegment;

    struct Team;

    #[derive(KeySegment)]
    enum Scope {
        Public,
        Team { id: u64, team: Team },
    }
}

mod implemented_twice {
    use hydracache::KeySegment;
    use hydracache::key::SegmentWriter;

    #[derive(KeySegment)]
    struct Id(u64);

    impl KeySegment for Id {
        fn write_segment(&self, _: &mut SegmentWriter<'_>) {}
    }
}

mod only_field_without_key_segment {
    use hydracache::KeySegment;

    #[derive(KeySegment)]
    struct Price(std::fs::File);
}

mod struct_without_derive_inside {
    use hydracache::KeySegment;

    struct Inner(u64);

    #[derive(KeySegment)]
    struct Outer {
        inner: Vec<Option<Inner>>,
    }
}

mod two_fields_without_key_segment {
    use hydracache::KeySegment;

    #[derive(KeySegment)]
    struct Point {
        x: std::time::Instant,
        y: std::time::Instant,
    }
}

mod type_argument_without_key_segment {
    use hydracache::{KeySegment, cached};

    #[derive(KeySegment)]
    struct Id<T>(T, u8);

    #[cached]
    fn f(id: Id<std::fs::File>) -> u8 {
        id.1
    }
}

fn main() {}
