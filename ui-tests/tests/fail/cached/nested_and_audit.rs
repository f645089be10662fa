mod an_independent_function_inherits_nothing {
    #[hydracache::cached(ttl = "1m", independent, inherit_ttl)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod nothing_is_compared_without_an_audit {
    #[hydracache::cached(audit = false, audit_by = |id| *id)]
    fn f(id: u64) -> u64 {
        id
    }
}

mod a_test_has_an_unknown_setting {
    #[hydracache::test(audit(age = "1s"))]
    async fn f() {}
}

fn main() {}
