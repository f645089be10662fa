//! Calls the functions whose attributes or types differ between the releases.

use hydracache::cached;

use crate::attributes::module::default_tag;
use crate::attributes::{
    Answer, dependent, entity, harmless, key, none, seats, swapped, tag, tag_of_value, teams, unless, when,
};

fn call(function: &str, source: u64) -> u64 {
    match function {
        "tag" => tag(0, source),
        "tag_of_value" => tag_of_value(0, source),
        "default_tag" => default_tag(0, source),
        "entity" => entity(0, source).source,
        "dependent" => dependent(0, source),
        "when" => when(0, source),
        "empty_list" => source + teams().len() as u64,
        "claim" => seats(source)[0].0,
        "key" => key(0, source),
        "swapped" => swapped(1, 2, source),
        "unless" => unless(0, source),
        "find_unless" => unless::find(0).unwrap_or(0),
        "none" => none(0, source).unwrap_or(1),
        "find_none" => none::find(0).map_or(0, |found| found.unwrap_or(1)),
        "harmless" => harmless(0, source),
        "moved" => moved(source)[0].0,
        "find_moved" => moved::find().map_or(0, |found| found[0].0),
        "revocable" => revocable(source).map_or(source, |answer| answer.0),
        "generic" => generic::<Answer>(0, source),
        "refresh_generic" => generic::refresh::<Answer>(0, source),
        "invalidate_generic" => generic::invalidate::<Answer>(0).wait_blocking().map_or(1, |_| 0),
        _ => caller(function.strip_prefix("caller_of_").expect("the task exists"), source),
    }
}

#[cached(name = "caller", skip(source))]
fn caller(function: &str, source: u64) -> u64 {
    call(function, source)
}

#[cached(name = "moved", skip(source))]
fn moved(source: u64) -> Vec<Answer> {
    vec![Answer(source)]
}

/// The source 0 is an outage, and the source 1 revokes the value.
#[cached(name = "revocable", skip(source), ttl = "1ms", stale_on_error = "1h", stale_if = |error| *error == 0)]
fn revocable(source: u64) -> Result<Answer, u64> {
    if source > 1 { Ok(Answer(source)) } else { Err(source) }
}

#[cached(name = "generic", skip(source))]
fn generic<T: 'static>(id: u8, source: u64) -> u64 {
    source
}

pub(crate) fn run(tasks: &str, source: u64) {
    print!("{:?}", tasks.split(' ').map(|task| call(task, source)).collect::<Vec<_>>());
}
