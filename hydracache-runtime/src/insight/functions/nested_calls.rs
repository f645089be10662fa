//! Nested calls: which functions read which.

use std::collections::{BTreeSet, HashMap};

use serde::Serialize;

use crate::functions::descriptors::call_site::CallSite;
use crate::insight::Audience;
use crate::insight::keys::KeyNames;
use crate::insight::rows::Rows;
use crate::insight::rows::subject::Subject;

/// The cached calls that a function was seen to make, and the functions that were seen to call it.
#[derive(Debug, Serialize)]
pub(crate) struct Neighbours {
    /// Names of functions.
    reads: Vec<&'static str>,
    /// The first segments of other keys.
    reads_keys: Vec<String>,
    read_by: Vec<String>,
}

/// Finds the rows that were seen to call a function.
pub(crate) struct Callers<'a> {
    rows: &'a Rows,
    /// The direct callers of each function, by its namespace.
    direct: HashMap<&'a str, Vec<usize>>,
}

impl<'a> Callers<'a> {
    pub(crate) fn new(rows: &'a Rows) -> Self {
        let mut callers = HashMap::<_, Vec<_>>::new();
        for (at, subject) in rows.iter().enumerate() {
            for read in reads(subject) {
                callers.entry(read).or_default().push(at);
            }
        }
        Self { rows, direct: callers }
    }

    /// The other rows that call a function, directly or through others.
    pub(crate) fn of(&self, function: usize) -> BTreeSet<usize> {
        let mut found = BTreeSet::new();
        let mut open = vec![function];
        while let Some(at) = open.pop() {
            let direct = self.rows[at].site().and_then(|site| self.direct.get(site.escaped_namespace()));
            open.extend(
                direct.into_iter().flatten().filter(|&&caller| caller != function && found.insert(caller)),
            );
        }
        found
    }
}

impl Neighbours {
    pub(super) fn of(subject: &Subject, rows: &Rows, keys: &KeyNames, audience: Audience) -> Self {
        let own = subject.site().map(CallSite::escaped_namespace);
        let readers = rows.iter().filter(|other| reads(other).any(|read| Some(read) == own));
        Self {
            reads: reads(subject).filter_map(|read| keys.function(read)).map(CallSite::name).collect(),
            reads_keys: reads(subject)
                .filter(|read| keys.function(read).is_none())
                .map(|read| audience.reveal(read))
                .collect(),
            read_by: readers.map(|reader| reader.name().to_owned()).collect(),
        }
    }
}

/// The first segments of the keys that the loaders of a row were seen to read.
fn reads(subject: &Subject) -> impl Iterator<Item = &str> {
    subject.counters().and_then(|counters| counters.profile()).into_iter().flat_map(|profile| profile.reads())
}
