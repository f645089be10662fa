//! Cached reads whose queries are in a `store` crate, which each test supplies. Only the check sees those
//! calls.

use hydracache::cached;

#[cached(tags = ["topic:{id}"])]
fn headline(id: i64) -> i64 {
    #[cfg(not(test))]
    store::title_and_board(id);
    id
}

#[cached(tags = ["topics_of:{board_id}"])]
fn listing(board_id: i64) -> i64 {
    #[cfg(not(test))]
    store::titles(board_id);
    board_id
}

#[cached(tags = ["board_menu:{id}"])]
fn menu(id: i64) -> i64 {
    #[cfg(not(test))]
    store::current_or_open(id);
    id
}
