//! The program's own macros. The check reads this file, but nothing compiles it.

diesel::table! { pens (id) { id -> Int4, ink -> Text, size -> Int4 } }
diesel::table! {
    use diesel::sql_types::*;

    /// With a schema, and without a list of keys.
    office.pads { id -> Int4, #[max_length = 9] r#type -> Nullable<Text>, }
}

macro_rules! change {
    (clear $table:ident, $c:expr) => { diesel::delete($crate::$table::table).execute($c) };
    ($c:expr; $($table:ident { $($column:ident = $value:expr),+ $(,)? })*) => {
        $(diesel::update($table::table).set(($($table::$column.eq($value)),+)).execute($c)?;)*
    };
}

// => D:pens
fn first_rule(c: &mut Db) -> usize { change!(clear pens, &mut *c).unwrap() }

// => U:pads(type) U:pens(ink,size)
fn nested_repetitions(c: &mut Db) { change!(c; pens { ink = f::<A, B>(), size = 1 < 2, } pads { r#type = "" }); }

// => ?write
fn no_rule_matches(c: &mut Db) { change!(@); }

macro_rules! clear_each {
    ($c:ident) => {};
    ($c:ident $first:ident $($rest:tt)*) => { change!(clear $first, $c); clear_each!($c $($rest)*); };
}

// => D:pads D:pens
fn recursion(c: &mut Db) { clear_each!(c pens pads); }

// => ?write
fn inside_another_macro(c: &mut Db) { retry! { clear_each!(c pens); } }

macro_rules! method {
    ($(#[$setting:meta])* $visibility:vis $name:ident<$life:lifetime> -> $row:ty = $query:expr) => {
        $(#[$setting])* $visibility fn $name<$life>(c: &$life mut Db) -> QueryResult<$row> { $query.load(c) }
    };
}

impl Desk {
    // => R:pens(ink)
    method!(#[inline] inks<'a> -> Vec<String> = pens::table.select(pens::ink));
}

// => D:pads
fn local_definition(c: &mut Db) {
    macro_rules! target { () => { pads::table }; }
    diesel::delete(target!()).execute(c)
}

// => D:pens
fn another_local_definition(c: &mut Db) {
    macro_rules! target { () => { pens::table }; }
    diesel::delete(target!()).execute(c)
}

#[cfg(feature = "purge")]
macro_rules! purge { ($c:ident) => { diesel::delete(pens::table).execute($c) }; }
#[cfg(not(feature = "purge"))]
macro_rules! purge { ($c:ident) => {}; }

// => ?write
fn chosen_by_a_feature(c: &mut Db) { purge!(c); }

macro_rules! endless { ($($all:tt)*) => { endless!($($all)*); change!(clear pens, c); }; }
macro_rules! doubling { ($($all:tt)*) => { doubling!(($($all)* $($all)*)); change!(clear pens, c); }; }

// => D:pens ?write
fn too_deep(c: &mut Db) { endless!(a); }

// => ?write
fn too_large(c: &mut Db) { doubling!("a"); }

// => ?write
macro_rules! define_clear { ($table:ident) => { fn $table(c: &mut Db) { change!(clear $table, c); } }; }
other_crate::for_each_table!(define_clear);
