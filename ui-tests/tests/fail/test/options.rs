mod several_threads_are_paused {
    #[hydracache::test(start_paused, flavor = "multi_thread")]
    async fn f() {}
}

mod flavor_is_unknown {
    #[hydracache::test(flavor = "threads")]
    async fn f() {}
}

mod start_paused_is_no_switch {
    #[hydracache::test(start_paused = "yes")]
    async fn f() {}
}

fn main() {}
