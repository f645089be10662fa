mod argument_in_a_tag_without_key_segment {
    use hydracache::cached;

    struct Point {
        x: u64,
    }

    #[cached(key = "at:{point.x}", tags = ["at:{point}"])]
    fn f(point: &Point) -> u64 {
        point.x
    }
}

mod argument_in_a_template_without_key_segment {
    use hydracache::cached;

    struct Point {
        x: u64,
    }

    #[cached(key = "at:{point}", tags = ["points"])]
    fn f(point: &Point) -> u64 {
        point.x
    }
}

mod argument_is_a_callback {
    use hydracache::cached;

    #[cached]
    fn f(id: u64, make: impl Fn(u64) -> u64) -> u64 {
        make(id)
    }
}

mod argument_missing_from_the_key {
    use hydracache::{KeySegment, cached};

    #[derive(KeySegment)]
    struct Tenant(u32);

    struct Db;

    #[cached(key = "invoice:{id}")]
    async fn invoice(db: &Db, tenant: u32, id: u64) -> u64 {
        let _ = db;
        u64::from(tenant) + id
    }

    #[cached(key = id)]
    fn of_tenant<T: KeySegment>(tenant: &Tenant, (language, format): (&str, Option<u8>), other: T, id: u64) -> u64 {
        let _ = (tenant, language, format, other);
        id
    }

    /// Tenants 1 and 2 both meet the condition.
    #[cached(key = "{id}", when = tenant > 0)]
    fn under_a_condition(tenant: u32, id: u64) -> u64 {
        u64::from(tenant) + id
    }
}

mod argument_type_is_unknown {
    use hydracache::cached;

    #[cached]
    async fn f(id: UserId) -> u64 {
        1
    }
}

mod argument_without_key_segment {
    use hydracache::cached;

    struct Point {
        x: u64,
    }

    #[cached]
    async fn f(point: Point) -> u64 {
        point.x
    }
}

fn main() {}
