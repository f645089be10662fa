//! Each exported function is a test, and gets a new page. `runner/page.html` has the imported functions.

mod background;
mod calls;
mod manual;
mod memoized;
mod recursion;
#[cfg(feature = "refused")]
mod refused;
mod time;

use std::cell::Cell;

use wasm_bindgen::prelude::wasm_bindgen;

#[wasm_bindgen]
extern "C" {
    async fn fetch(url: &str);
    async fn pause(milliseconds: u32);
    fn fail(reason: &str);
    #[wasm_bindgen(js_name = moveWallClock)]
    fn move_wall_clock(minutes: i32);
}

thread_local! {
    static SOURCE: Cell<u32> = const { Cell::new(1) };
    static READS: Cell<u32> = const { Cell::new(0) };
}

#[wasm_bindgen(start)]
fn start() {
    std::panic::set_hook(Box::new(|panic| fail(&panic.to_string())));
}

fn read() -> u32 {
    READS.set(READS.get() + 1);
    SOURCE.get()
}

/// Reads the source over the network. Its future is not `Send`.
async fn request() -> u32 {
    let value = read();
    fetch("/source").await;
    value
}

async fn until(condition: impl Fn() -> bool) {
    while !condition() {
        pause(5).await;
    }
}
