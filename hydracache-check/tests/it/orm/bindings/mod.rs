//! Which column of an ORM's statement must equal which argument. An empty expectation is a refusal.

mod diesel;
mod returned;
mod sea_orm;

use crate::project::Project;

const SCHEMA: &str = "
    create table topics (id integer primary key, forum int not null);
    create table posts (
        id integer primary key,
        topic_id int not null references topics,
        code int not null unique,
        editor int,
        rank int default 1
    );
    create function can_see(post int) returns bool as $$ select count(*) > 0 from topics $$ language sql;
    create function twice(code int) returns int as $$ select 2 * code $$ language sql;";

/// The facts about `f` that begin with one of these words.
fn facts(code: &str, words: &[&str]) -> String {
    let project = Project::of(&[("1.sql", SCHEMA), ("lib.rs", code)]);
    let mut facts = project.alone().bindings().remove("f").expect("a statement");
    facts.retain(|fact| words.iter().any(|word| fact.starts_with(word)));
    Vec::from_iter(facts).join(", ").replace("posts.", "")
}

fn proved(code: &str) -> String {
    facts(code, &["reads", "inserts", "updates", "deletes"])
}
