//! What the audit does with an answer that differs from the source, and how it explains it.

use std::time::{Duration, Instant};

use crate::audit::{AuditFinding, AuditScope, Auditor, Comparison, Mode, Suspect};
use crate::engine::Claim;
use crate::engine::frame::audit_scope;
use crate::entry::cached::Source;
use crate::entry::{Entry, StoredBy};
use crate::load::key_ops::Function;
use crate::nested::{Reads, name_prefix};
use crate::observe::journal::{self, Author, Happened, Scope};
use crate::sync::Arc;
use crate::time::sleep::system_sleep;

/// How often a test looks whether the invalidation has arrived.
const PAUSE: Duration = Duration::from_millis(2);

/// The most writes that a message lists.
const MAX_WRITES: usize = 8;

/// The name under which the answers for a key are counted.
pub(super) fn name_of<'a>(function: Option<&'a dyn Function>, key: &'a str) -> &'a str {
    function.map_or_else(
        || Some(name_prefix(key)).filter(|first| !first.is_empty()).unwrap_or("direct calls"),
        Function::name,
    )
}

/// An answer that is checked.
pub(super) struct Answer {
    pub(super) claim: Arc<Claim>,
    pub(super) entry: Arc<Entry>,
    pub(super) audit_scope: Arc<AuditScope>,
    /// What the loader reads of caches. Only a test of an independent function needs it.
    pub(super) reads: Option<Arc<Reads>>,
    source: Source,
    function: Option<&'static dyn Function>,
    /// Those of the round before the loader ran.
    differences: u32,
}

impl Answer {
    pub(super) fn new(
        claim: &Arc<Claim>,
        entry: Arc<Entry>,
        source: Source,
        function: Option<&'static dyn Function>,
    ) -> Self {
        let audit_scope = audit_scope().unwrap_or_default();
        let is_test = claim.engine.auditor().is_some_and(|auditor| auditor.settings.mode == Mode::Test);
        let reads = (is_test && claim.settings.independent).then(|| Reads::new(claim.engine.version_table()));
        Self {
            claim: Arc::clone(claim),
            entry,
            differences: audit_scope.differences(),
            audit_scope,
            reads,
            source,
            function,
        }
    }

    pub(super) fn auditor(&self) -> &Auditor {
        self.claim.engine.auditor().expect("only a cache with an audit checks answers")
    }

    /// Counts the answer. `is_repeatable`: whether an additional run, if there was one, gave the same value.
    ///
    /// # Panics
    ///
    /// In a test, if the answer is outdated.
    pub(super) async fn judge(&self, comparison: Option<Comparison>, is_repeatable: Option<bool>) {
        let Some(comparison) = comparison.filter(|_| self.function.is_none_or(Function::is_audited)) else {
            return;
        };
        let (auditor, engine, name) =
            (self.auditor(), &self.claim.engine, name_of(self.function, self.claim.key.as_str()));
        auditor.record_checked(name);
        let parts = match comparison {
            Comparison::Same => return,
            Comparison::Differs(parts) if is_repeatable != Some(false) => parts,
            _ => return self.record_not_repeatable(name),
        };
        // Only in a dry run does an inner call return something else than its cached value.
        let is_innermost = !auditor.is_dry_run() || self.audit_scope.differences() == self.differences;
        self.audit_scope.record_difference();
        let suspect = Suspect {
            function: name.to_owned(),
            key: self.claim.key.clone(),
            entry: Arc::clone(&self.entry),
            is_remote: self.source != Source::Hit,
            noticed: engine.now(),
            difference: parts.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n    "),
            // A finding searches the journal, which is too much for each answer of a dry run.
            finding: (is_innermost && !auditor.is_suspect(&self.claim.key, &self.entry))
                .then(|| self.finding(parts.iter().map(|part| without_keys(&part.path)).collect())),
        };
        if auditor.settings.mode == Mode::Test {
            if !self.is_accepted(&suspect) {
                return self.fail_after_grace(&suspect).await;
            }
            eprintln!("hydracache: accepted within its time to live: {}", self.message(&suspect));
        }
        auditor.suspect(suspect, is_repeatable.is_some());
    }

    fn record_not_repeatable(&self, name: &str) {
        self.auditor().record_not_repeatable(name, 1);
        if self.auditor().settings.mode == Mode::Test {
            eprintln!(
                "hydracache: `{name}` is not repeatable; say what to compare, as in `audit_by = |user| user.version`"
            );
        }
    }

    fn is_accepted(&self, suspect: &Suspect) -> bool {
        let is_protected = || {
            self.entry.tag_versions.tag_count() > 0
                || self.function.is_some_and(Function::is_named_by_a_write)
        };
        match self.auditor().settings.max_age {
            Some(limit) => suspect.noticed.since(self.entry.created) <= limit,
            None if self.entry.fresh_until() == crate::time::clock::Tick::NEVER => false,
            None => !is_protected() || self.may_lag(),
        }
    }

    /// Whether the value is made of cached ones that may have changed without an invalidation of this entry.
    fn may_lag(&self) -> bool {
        self.reads.as_ref().is_some_and(|reads| !reads.seal().is_empty())
            || self.entry.dependencies().is_some_and(|all| all.has_expired_part())
    }

    /// The call waits itself, because most tests are over sooner.
    async fn fail_after_grace(&self, suspect: &Suspect) {
        let (auditor, began) = (self.auditor(), Instant::now());
        while self.claim.engine.is_served(suspect) {
            if began.elapsed() >= auditor.grace {
                auditor.record_outdated(suspect, 1);
                let message = self.message(suspect);
                auditor.settings.failure.get_or_init(|| message.clone());
                panic!("{message}");
            }
            system_sleep(PAUSE).await;
        }
    }

    fn message(&self, suspect: &Suspect) -> String {
        let who = self
            .function
            .map_or_else(|| format!("the cache `{}`", self.claim.engine.config().name), ToString::to_string);
        let how = match (self.source, self.entry.facts().stored_by) {
            (Source::Tier, _) => "read from the second tier",
            (Source::Owner, _) => "sent by the owner of its key",
            (_, StoredBy::Put) => "put into the cache",
            (_, StoredBy::Load | StoredBy::Refresh) => "loaded",
        };
        let writes: Vec<_> = self.writes().take(MAX_WRITES).map(|(_, write)| write).collect();
        let writes =
            if writes.is_empty() { "none that the cache knows of".to_owned() } else { writes.join("\n    ") };
        format!(
            "{who} returned an outdated value\n  key: {}\n  {how} {:.1?} ago\n  what differs:\n    {}\n  \
             writes since then:\n    {writes}\n  cure: {}",
            suspect.key.as_str(),
            suspect.noticed.since(self.entry.created),
            if suspect.difference.is_empty() { "the two values are not equal" } else { &suspect.difference },
            self.cure(),
        )
    }

    fn finding(&self, parts: Vec<String>) -> AuditFinding {
        let key = self.claim.key.as_str();
        let has_same_id = |target: &str| target.rsplit(':').next() == key.rsplit(':').next();
        let likely = self.writes().find(|(target, _)| has_same_id(target)).map(|(_, write)| write);
        let likely_write = likely.unwrap_or_else(|| {
            let latest = self.writes().next().map(|(_, write)| format!(", or the latest one: {write}"));
            format!("a write that the cache knows nothing of{}", latest.unwrap_or_default())
        });
        AuditFinding { key: key.to_owned(), parts, likely_write, cure: self.cure() }
    }

    /// What was invalidated since the load, each with a sentence. The latest comes first.
    fn writes(&self) -> impl Iterator<Item = (String, String)> {
        let since = journal::after(0).into_iter().rev();
        since
            .filter(|event| event.cache == self.claim.engine.id() && event.tick >= self.entry.created)
            .filter_map(|event| {
                let Happened::Invalidated { scope, target, by, .. } = &event.what else { return None };
                let who = match by {
                    Author::Code(place) => {
                        let name = self.function.and_then(|function| function.write_at(place));
                        format!(
                            "{} ({}:{})",
                            name.map_or_else(|| "a call".to_owned(), |name| format!("`{name}`")),
                            place.file(),
                            place.line()
                        )
                    }
                    Author::Person(name) | Author::Node(name) => format!("`{name}`"),
                    Author::Bus => "the bus".to_owned(),
                };
                let what = match scope {
                    Scope::Key => "the key",
                    Scope::Tag => "the tag",
                    Scope::Namespace | Scope::Prefix | Scope::Everything => "all of",
                };
                Some((target.to_string(), format!("{who} invalidated {what} `{target}`")))
            })
    }

    fn cure(&self) -> String {
        let key = self.claim.key.as_str();
        // A `DbCache` adds its namespace to the keys and tags that it is given.
        let is_db = |name: &str| self.claim.engine.db_namespaces.lock().contains(name);
        let in_db = key.split_once(':').filter(|(namespace, _)| is_db(namespace));
        let by_key = match (self.function, in_db) {
            (Some(function), _) => format!("add `{}` to the write", function.invalidating_attribute()),
            (None, Some((_, key))) => format!("call `invalidates_key({key:?})` on the transaction"),
            (None, None) => format!("call `invalidate_key({key:?})` after the write"),
        };
        let prefix = in_db.map_or_else(String::new, |(namespace, _)| format!("db:{namespace}:"));
        let tags = self.entry.tag_versions.tag_names().filter_map(|tag| tag.strip_prefix(&prefix));
        let tags: Vec<_> =
            tags.filter(|tag| !tag.starts_with("%list:")).map(|tag| format!("`{tag}`")).collect();
        if tags.is_empty() {
            by_key
        } else {
            format!(
                "let the write invalidate the tag {}; or, for this key alone, {by_key}",
                tags.join(" or ")
            )
        }
    }
}

/// A path up to its first list or map. The keys of a map are a part of the value, which no report contains.
fn without_keys(path: &str) -> String {
    path.split_once('[').map_or_else(|| path.to_owned(), |(begin, _)| format!("{begin}[..]"))
}
