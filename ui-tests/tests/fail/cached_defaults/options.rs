mod cache_is_a_number {
    hydracache::cached_defaults! { cache = 7 }
}

mod cache_is_an_expression {
    hydracache::cached_defaults! { cache = REPORTS }
}

mod cache_is_empty {
    hydracache::cached_defaults! { cache = "" }
}

mod crate_is_a_text {
    hydracache::cached_defaults! { ttl = "1h", crate = "hydracache" }
}

mod inside_a_function {
    fn reports() {
        hydracache::cached_defaults!(ttl = "soon");
    }
}

mod key_is_missing {
    hydracache::cached_defaults! { "1h" }
}

mod key_without_value {
    hydracache::cached_defaults! { ttl }
}

mod missing_comma {
    hydracache::cached_defaults! { ttl = "1h" cache = "reports" }
}

mod name_is_not_a_key {
    hydracache::cached_defaults! { name = "reports" }
}

mod nothing_is_said {
    hydracache::cached_defaults! {}
}

mod only_the_crate_is_said {
    hydracache::cached_defaults! { crate = hydracache }
}

mod refresh_ahead_without_a_ttl_beside_it {
    hydracache::cached_defaults! { ttl = "1h" }

    #[hydracache::cached(refresh_ahead = "1m")]
    fn report(year: u32) -> u32 {
        year
    }
}

mod repeated_key {
    hydracache::cached_defaults! { ttl = "1h", ttl = "2h" }
}

mod several_mistakes_at_once {
    hydracache::cached_defaults! { ttl = "for long", cahce = "reports", cache = 7 }
}

mod ttl_is_a_closure {
    hydracache::cached_defaults! { ttl = |value| value.ttl }
}

mod ttl_is_a_number {
    hydracache::cached_defaults! { ttl = 60 }
}

mod ttl_is_an_expression {
    hydracache::cached_defaults! { ttl = std::time::Duration::from_secs(60) }
}

mod ttl_is_no_duration {
    hydracache::cached_defaults! { ttl = "for long" }
}

mod ttl_is_zero {
    hydracache::cached_defaults! { ttl = "0s" }
}

mod unknown_key {
    hydracache::cached_defaults! { weight = 3 }
}

mod unknown_key_with_a_slip {
    hydracache::cached_defaults! { cahce = "reports" }
}

fn main() {}
