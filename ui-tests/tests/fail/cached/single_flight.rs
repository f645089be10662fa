mod single_flight_is_a_text {
    use hydracache::cached;

    #[cached(single_flight = "false")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod single_flight_is_a_word {
    use hydracache::cached;

    #[cached(single_flight = no)]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod wait_timeout_is_longer_than_a_clock_counts {
    use hydracache::cached;

    #[cached(wait_timeout = "300000d")]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

mod wait_timeout_without_single_flight {
    use hydracache::cached;

    #[cached(single_flight = false, wait_timeout = "1s", hedge = false)]
    async fn f(id: u64) -> Result<u64, String> {
        Ok(id)
    }
}

fn main() {}
