//! A cache around another implementation of the same trait. `Cached::remove` and `directly` miss the read.

use hydracache::{cached_impl, invalidates};

use super::query;

const SCHEMA: &str = "create table notes (id integer primary key, text text)";

trait Notes {
    fn text(&self, id: i64) -> String;
    fn edit(&self, id: i64);
    fn remove(&self, id: i64);
}

struct Stored;

impl Notes for Stored {
    fn text(&self, id: i64) -> String {
        query("select text from notes where id = $1", id)
    }

    fn edit(&self, id: i64) {
        query::<()>("update notes set text = 'a' where id = $1", id);
    }

    fn remove(&self, id: i64) {
        query::<()>("delete from notes where id = $1", id);
    }
}

struct Cached(Box<dyn Notes>);

#[cached_impl(receiver = skip)]
impl Notes for Cached {
    #[cached(tags = ["note:{id}"])]
    fn text(&self, id: i64) -> String {
        self.0.text(id)
    }

    #[invalidates(tags = ["note:{id}"])]
    fn edit(&self, id: i64) {
        self.0.edit(id);
    }

    fn remove(&self, id: i64) {
        self.0.remove(id);
    }
}

fn through_the_trait(notes: &dyn Notes) {
    notes.edit(1);
    notes.remove(1);
}

fn directly(notes: &Stored) {
    notes.edit(1);
}
