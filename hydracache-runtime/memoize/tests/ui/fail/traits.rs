use hydracache_memoize::memoize;

use std::rc::Rc;

#[derive(Clone, PartialEq, Eq)]
struct NoHash;
#[derive(Clone, PartialEq, Hash)]
struct NoEq;
#[derive(PartialEq, Eq, Hash)]
struct NoClone;
struct Nothing;

#[memoize]
fn without_hash(_id: u8, _value: NoHash) {}

#[memoize]
fn without_eq(_value: &NoEq) {}

#[memoize]
fn without_clone(_values: Option<&[&NoClone]>) {}

#[memoize]
fn without_any(_value: Nothing) {}

#[memoize]
fn rc_argument(_text: Rc<str>) {}

#[memoize]
fn unbounded_parameter<T: 'static>(_value: T) {}

#[memoize]
fn result_without_clone() -> NoClone { NoClone }

#[memoize]
fn ok_without_clone() -> Result<NoClone, Nothing> { Ok(NoClone) }

#[memoize]
fn rc_result() -> Rc<str> { "".into() }

#[memoize(key = (pair.0, pair.1))]
fn part_of_key(pair: (u8, NoHash)) -> u8 { pair.0 }

fn main() {}
