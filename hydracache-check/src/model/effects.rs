//! What a function does to the database and the cache. Tables and columns are in lower case, without a
//! schema.

use std::collections::{BTreeMap, BTreeSet};

use proc_macro2::LineColumn;

use super::bindings::{Arguments, Binding, Bindings, Operands};
use super::completion::{Completion, Task};
use super::outcome::Outcome;
use crate::schema::{Place, Schema};
use crate::source::{FunctionId, ItemPath, Source};

pub(crate) type Names = BTreeSet<String>;

/// Stands for every column.
pub(crate) const ALL: &str = "*";

pub(crate) fn all_columns() -> Names {
    Names::from([ALL.to_owned()])
}

/// Whether two sets of columns may have one in common.
pub(crate) fn overlap(one: &Names, other: &Names) -> bool {
    let has_all = one.contains(ALL) || other.contains(ALL);
    !one.is_empty() && !other.is_empty() && (has_all || !one.is_disjoint(other))
}

/// One mention of a table in a query.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(crate) struct Use {
    pub(crate) table: String,
    pub(crate) columns: Names,
    /// The columns in its `WHERE`, `HAVING` or `ON`.
    pub(crate) filters: Names,
    /// The columns that must equal a parameter.
    pub(crate) selectors: Names,
    /// The query finds the row by its primary key, so a new row does not concern it.
    pub(crate) by_key: bool,
    /// The outermost query filters on this table, so its rows decide which rows the result has.
    pub(crate) chooses_rows: bool,
    /// The query also has a child of this table, and does not select this one by its key.
    pub(crate) has_child: bool,
    /// The foreign keys of such children that its key must equal.
    pub(crate) joined_to: Names,
    /// Whether the query may have a row although this table has none, as with an aggregate or an outer join.
    /// `None` unless the query is parsed SQL.
    pub(crate) is_summarized: Option<bool>,
    /// The check has understood the query well enough to know that no other row can replace a missing one.
    pub(crate) is_required: bool,
    /// Only rows with these values matter to the result.
    pub(crate) bindings: Bindings,
    pub(crate) refused: Refused,
    pub(crate) rows: Option<ReturnedRows>,
}

/// The code that is bound to each column, where that is not an argument.
pub(crate) type Refused = BTreeMap<String, String>;

/// The function returns each row of a table that has a part in the query's result. Deleting any other row
/// changes nothing, unless the result is a page.
#[derive(Clone, Debug)]
pub(crate) struct ReturnedRows {
    /// Where the function's result has these columns of each row. A tag uses only the primary key.
    pub(crate) columns: Bindings,
    /// The columns of its filters and joins, and those of a page's order.
    pub(crate) deciding: Names,
    /// The query may leave out rows that pass its filters: it has a limit, or takes the first of several.
    pub(crate) is_page: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    Insert,
    Update(Names),
    Delete,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Change {
    pub(crate) table: String,
    pub(crate) kind: Kind,
    /// The table whose change cascades to this one.
    pub(crate) cascade_of: Option<String>,
    /// The code in the database that makes this change or its cause, such as `trigger count_replies`.
    pub(crate) made_by: Option<String>,
    /// What all changed rows had in common.
    pub(crate) before: Bindings,
    /// What it writes to them.
    pub(crate) after: Bindings,
    /// What the only changed row has afterwards, or had before a delete, as parts of the function's result.
    pub(crate) returned: Bindings,
    pub(crate) refused: Refused,
}

impl Change {
    pub(crate) fn new(table: &str, kind: Kind) -> Self {
        Self {
            table: table.to_owned(),
            kind,
            cascade_of: None,
            made_by: None,
            before: Bindings::new(),
            after: Bindings::new(),
            returned: Bindings::new(),
            refused: Refused::new(),
        }
    }

    /// Only for a statement that changes at most one row. `binding` has been compared with the column.
    pub(crate) fn add_returned(&mut self, column: &str, binding: Binding) {
        self.returned.insert(column.to_owned(), binding.lenient());
    }

    /// Whether the rows get a value in this column.
    pub(crate) fn sets(&self, column: &str) -> bool {
        match &self.kind {
            Kind::Insert => true,
            Kind::Update(set) => set.contains(column) || set.contains(ALL),
            Kind::Delete => false,
        }
    }

    /// Each value that the column has in the changed rows: the old one, and then the new one. `None` if one
    /// of them is unknown.
    pub(crate) fn bindings_of(&self, column: &str) -> Option<Vec<&Binding>> {
        let old = self.before.get(column);
        let new = self.after.get(column);
        Some(match &self.kind {
            Kind::Insert => vec![new?],
            _ if self.sets(column) => vec![old?, new?],
            Kind::Update(_) | Kind::Delete => vec![old?],
        })
    }
}

/// Something that the check has not understood.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Doubt {
    /// Fails the test if a cached function reads one of the tables, or if there are none.
    Write { what: String, tables: Names },
    /// The write fires a trigger that is not understood, which fails the test. `name` is that of the function
    /// with the problem, or else of the trigger.
    Trigger { name: String, place: Place, what: String },
    /// A call gives a generic helper a table that is unknown. The helpers between the call and the write
    /// begin with the called one.
    UnknownArgument { helpers: Vec<FunctionId> },
    /// A query of a table whose name is computed. Fails the test if a cached function runs it.
    ComputedTable,
    /// An unknown part of a query, which may filter by any column. Is listed if a cached function runs it.
    Read { what: String },
    /// A query that does not parse. Unlike `Read`, it widens only its own tables.
    UnparsedRead { what: String },
    /// Is always listed.
    Listed { what: String },
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Statement {
    pub(crate) line: usize,
    /// The main table comes first.
    pub(crate) uses: Vec<Use>,
    pub(crate) changes: Vec<Change>,
    pub(crate) doubts: Vec<Doubt>,
    /// The columns that it only counts up, or sets to the current time.
    pub(crate) counters: Names,
    /// The generic helpers through which it writes, unless it certainly deletes from its table. Under an
    /// exception for one of them, the write counts as only possible.
    pub(crate) helpers: Vec<FunctionId>,
}

impl Statement {
    /// Keeps in `joined_to` only the foreign keys of the statement's tables.
    pub(crate) fn confirm_joins(&mut self, schema: &Schema) {
        let tables: Vec<_> = self.uses.iter().map(|used| schema.tables.get(&used.table)).collect();
        for (at, used) in self.uses.iter_mut().enumerate() {
            // A table that refers to itself is its own child only in a join.
            let others =
                tables.iter().enumerate().filter(|(other, _)| *other != at || !used.joined_to.is_empty());
            let references = others.filter_map(|(_, table)| *table).flat_map(|table| &table.references);
            let keys: Vec<_> =
                references.filter(|own| own.parent == used.table).flat_map(|own| &own.columns).collect();
            let is_selected = schema.key_of(&used.table).is_some_and(|key| used.selectors.contains(key));
            used.has_child = !keys.is_empty() && !is_selected;
            used.joined_to.retain(|column| keys.contains(&column));
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.uses.is_empty() && self.changes.is_empty() && self.doubts.is_empty()
    }
}

/// An invalidation in a function's body.
#[derive(Clone, Debug)]
pub(crate) enum Invalidation {
    /// A template, such as `user:{}`.
    Tag(String),
    /// The tag of one row of the entity with this type.
    Row(ItemPath),
    /// The collection of the entity with this type.
    Collection(ItemPath),
    /// A method of this function's handle.
    Function(FunctionId),
    /// It may invalidate anything, for this reason.
    Trusted(&'static str),
}

/// What a function's code and strings show, apart from its statements.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(crate) struct Signs {
    /// The first clock or random number that it uses, apart from those in the SQL of a write.
    pub(crate) clock: Option<String>,
    pub(crate) takes_advisory_lock: bool,
    pub(crate) advances_sequence: bool,
    /// A query has a hole, or its SQL calls a function of the schema. So it may read further tables.
    pub(crate) may_read_more: bool,
    /// It makes an SQL fragment for an ORM's query in another function.
    pub(crate) has_loose_fragment: bool,
    /// It spawns on a runtime's handle, or may spawn a closure or a future that was made elsewhere.
    pub(crate) spawns_value: bool,
    /// The words in its strings that continue an unknown statement, such as ` and archived = 0`.
    pub(crate) loose_words: Names,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Effects {
    pub(crate) statements: Vec<Statement>,
    /// What its statements may also read or change. The fix mode covers these, but they never fail the test.
    pub(crate) possible: Vec<Statement>,
    pub(crate) signs: Signs,
    pub(crate) callees: BTreeSet<FunctionId>,
    /// The arguments of each call, for each callee.
    pub(crate) calls: BTreeMap<FunctionId, Vec<Arguments>>,
    /// The callee of each call that can mean only one, by the place where its name begins.
    pub(crate) only_callees: BTreeMap<LineColumn, FunctionId>,
    pub(crate) operands: Operands,
    /// For each callee, the positions at which all calls pass a pool.
    pub(crate) pools: BTreeMap<FunctionId, BTreeSet<usize>>,
    /// Functions that it passes as values, as to a router.
    pub(crate) passed: BTreeSet<FunctionId>,
    /// How many calls of each callee are in an untracked task whose handle it drops, such as a prefetch.
    pub(crate) detached: BTreeMap<FunctionId, usize>,
    /// Callees that it calls through `uncached`, inside `untracked`, or in another untracked task.
    pub(crate) untracked: BTreeSet<FunctionId>,
    /// Callees whose calls it leaves to a closure or a future, which other code may move to a task.
    pub(crate) deferred: BTreeSet<FunctionId>,
    /// The methods that its ambiguous calls may mean.
    pub(crate) possible_callees: BTreeSet<FunctionId>,
    /// The name and number of arguments of each method call that several types could answer.
    pub(crate) ambiguous: BTreeSet<(String, usize)>,
    /// The function in its `entries` option.
    pub(crate) shares_entries_of: Option<FunctionId>,
    pub(crate) invalidations: Vec<Invalidation>,
    pub(crate) completion: Completion,
    pub(crate) outcome: Option<Outcome>,
    /// Its attributes cannot refer to what is in its `Ok`.
    pub(crate) hides_result: bool,
    /// The `returns = ".."` without which `#[invalidates]` would not compile.
    pub(crate) returns_option: Option<&'static str>,
    /// It has a `return` with something else than an error. Only set if the program has an ORM.
    pub(crate) returns_early: bool,
    pub(crate) tasks: Vec<Task>,
}

impl Effects {
    pub(crate) fn callees_named(&self, name: &str, source: &Source) -> impl Iterator<Item = FunctionId> {
        self.callees.iter().copied().filter(move |&id| source.functions[id].name == name)
    }

    pub(crate) fn callees_and_passed(&self) -> impl Iterator<Item = FunctionId> {
        self.callees.union(&self.passed).copied()
    }

    /// Its callees and the functions that it passes on, without those that only its detached tasks call.
    pub(crate) fn attached_callees(&self) -> impl Iterator<Item = FunctionId> {
        self.callees_and_passed().filter(|id| {
            self.passed.contains(id)
                || self.detached.get(id).is_none_or(|&count| count < self.calls[id].len())
        })
    }

    pub(crate) fn doubts(&self) -> impl Iterator<Item = &Doubt> {
        self.statements.iter().flat_map(|statement| &statement.doubts)
    }
}
