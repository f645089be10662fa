//! The forum's queries as strings. Each store has the same functions on the same lines.

pub fn add_board() { query("insert into boards (name) values ('a')") }
pub fn add_topic() { query("insert into topics (title) values ('a')") }
pub fn rename_board() { query("update boards set name = 'a'") }
pub fn move_topics() { query("update topics set board_id = 1") }
pub fn reset_views() { query("update topics set views = 0") }
pub fn delete_boards() { query("delete from boards") }

pub fn title_and_board(id: i64) { query("select t.title, b.name from topics t join boards b on b.id = t.board_id where t.id = $1") }
pub fn titles(board: i64) { query("select title from topics where board_id = $1") }
pub fn current_or_open(id: i64) { query("select id from boards where id = $1 or open = true") }
