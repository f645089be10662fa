//! Tests of `hydracache-check` that need no database driver.

mod attributes;
mod bad_input;
mod bindings;
mod calls;
mod doubts;
mod editing;
mod exceptions;
mod fixes;
mod handed_on;
mod ids;
mod layers;
mod layouts;
mod lookups;
mod orm;
mod placement;
mod programs;
mod project;
mod rules;
mod schema;
mod scripts;
mod statements;
mod tasks;
mod triggers;
