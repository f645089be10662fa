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

mod an_expected_error_needs_a_result {
    #[hydracache::cached(expected_error = |error| error.is_empty())]
    fn f(id: u64) -> u64 {
        id
    }
}

mod an_expected_error_uses_an_argument {
    #[hydracache::cached(expected_error = |error| *error == id)]
    fn f(id: u64) -> Result<u64, u64> {
        Ok(id)
    }
}

fn main() {}
