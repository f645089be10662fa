//! Which column must equal which argument. An empty expectation is a refusal: the tag stays coarse.

mod code;
mod keys;
mod results;
mod rows;
mod sql;

use crate::project::Project;

const SCHEMA: &str = "
    create table topics (id integer primary key, forum int, title text);
    create table posts (
        id integer primary key,
        topic_id int references topics on delete cascade,
        author int,
        body text
    );
    create table likes (post_id int references posts on delete cascade, fan int);
    create table pages (slug text primary key, title text);
    create table files (id uuid primary key, digest blob);";

/// What the function `f` can prove, in a program with further migrations.
fn proved_with(migrations: &str, code: &str) -> String {
    let mut facts = all_facts(migrations, code);
    facts.retain(|fact| !fact.starts_with("returns"));
    facts.join(", ")
}

fn all_facts(migrations: &str, code: &str) -> Vec<String> {
    let project = Project::of(&[("1.sql", SCHEMA), ("2.sql", migrations), ("lib.rs", code)]);
    let mut all = project.alone().bindings();
    Vec::from_iter(all.remove("f").or_else(|| all.remove("Like::f")).expect("a statement"))
}

fn proved(code: &str) -> String {
    proved_with("", code)
}
