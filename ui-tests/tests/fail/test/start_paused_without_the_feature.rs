// These programs are not built as tests, so the compiler drops a `#[hydracache::test(start_paused)]` before it
// expands the body. This is the call in that body.
fn main() {
    hydracache::__private::paused_flavor!();
}
