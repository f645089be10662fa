//! Warnings: functions that waste time or do not work, with the reason and a fix.
//!
//! Each rule is a function from the numbers of one cached function to a warning. Backticks in messages mark
//! code.

use std::collections::HashSet;
use std::sync::atomic::Ordering;
use std::time::Duration;

use serde::Serialize;

use super::reach::Reach;
use crate::base::time::clock::nanos;
use crate::event::{Count, LoadFailure, MissReason};
use crate::functions::config::variable_of_function;
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::submitted::functions;
use crate::insight::Audience;
use crate::insight::caches::contents::Share;
use crate::insight::functions::reloads::Compared;
use crate::insight::functions::report::FunctionReport;
use crate::insight::numbers::{float, spell, unix_millis};
use crate::insight::rows::subject::Subject;
use crate::insight::rows::totals::Totals;
use crate::insight::writes::invalidated_by::{InvalidatedBy, writes_per_minute};

/// A rule about wasted time needs at least this many calls.
pub(super) const FEWEST_CALLS: u64 = 20;

/// A function that was not called for this long after the start is worth a hint, in seconds.
const LONG_UNUSED: f64 = 600.0;

/// Seconds after the start in which new keys are normal.
const WARM: f64 = 60.0;

/// A load that takes less time than this is cheaper than a look-up, in milliseconds.
const CHEAP_MS: f64 = 0.000_5;

/// A load that takes less time than this makes no round trip, in milliseconds.
const ROUND_TRIP_MS: f64 = 0.05;

const MAY_LAG: &str = "If it may lag behind them, add `independent` and a `ttl`, or wrap individual calls in \
                       `untracked(..)`. Both promise that a stale result does no harm until it expires, which \
                       is not true of a permission";

/// Something that is wrong with a function.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub(super) struct Warning {
    pub(super) severity: Severity,
    pub(super) kind: &'static str,
    pub(super) function: String,
    pub(super) text: String,
    pub(super) cure: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) since: Option<u64>,
    pub(super) lost_ms: f64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Severity {
    /// Calls fail.
    Error,
    /// Callers wait for nothing.
    Warning,
    Hint,
}

/// Everything that the rules look at.
pub(super) struct Facts<'a> {
    pub(super) subject: &'a Subject,
    pub(super) report: &'a FunctionReport,
    pub(super) share: Option<&'a Share>,
    pub(super) invalidated_by: &'a [InvalidatedBy],
    pub(super) failure: Option<&'a LoadFailure>,
    /// Only while somebody looks at the details of a function.
    pub(super) reloads: Option<Compared>,
    /// The dependency that has caused a recent miss.
    pub(super) because: Option<String>,
    /// The seconds since the start.
    pub(super) watched_for: f64,
    /// The recent hits of the cached functions that call it. `None` if there are no such functions.
    pub(super) hits_of_callers: Option<u64>,
    /// How long an operator's bypass still lasts.
    pub(super) bypass_left: Option<Duration>,
    pub(super) audience: Audience,
}

/// The warnings of one function. If it wastes time for several reasons, the first rule that applies names the
/// cause.
pub(super) fn of_function(facts: &Facts<'_>) -> Vec<Warning> {
    let waste = [
        never_expires_in_use,
        new_key_on_every_call,
        ended_by_inner_values,
        invalidated_often,
        cheap_load,
        unchanged_reloads,
    ];
    let others = [loads_fail, bypassed, never_called, many_queries, misses_arrive_apart];
    let wasteful = waste.iter().find_map(|rule| rule(facts));
    others.iter().filter_map(|rule| rule(facts)).chain(wasteful).collect()
}

impl Facts<'_> {
    fn totals(&self) -> &Totals {
        &self.report.span.totals
    }

    /// The calls that needed its value. A hit of a cached caller is one, but never reaches this function.
    fn demand(&self) -> u64 {
        self.totals().calls + self.hits_of_callers.unwrap_or(0)
    }

    /// Follows each advice to remove `#[cached]`. Cached callers would no longer inherit its invalidations.
    fn note_on_callers(&self) -> &'static str {
        match self.hits_of_callers {
            Some(_) => {
                ". Without `#[cached]`, its cached callers need its tags, its invalidations and its `ttl`"
            }
            None => "",
        }
    }

    fn missed_by_invalidation(&self) -> u64 {
        let totals = self.totals();
        totals.missed_because(MissReason::Invalidated) + totals.missed_because(MissReason::Overtaken)
    }

    fn warning(&self, severity: Severity, kind: &'static str, text: String, cure: String) -> Warning {
        let lost_ms = if severity == Severity::Hint { 0.0 } else { self.report.savings.lost_ms };
        Warning { severity, kind, function: self.report.name.clone(), text, cure, since: None, lost_ms }
    }

    /// Whether more than half of the calls miss, more than 80 % of those for this reason, and there are
    /// enough calls to tell.
    fn mostly_missed(&self, reason: MissReason) -> bool {
        let totals = self.totals();
        totals.calls >= FEWEST_CALLS
            && totals.misses * 2 > self.demand()
            && totals.missed_because(reason) * 10 > totals.misses * 8
    }
}

fn loads_fail(facts: &Facts<'_>) -> Option<Warning> {
    let Totals { failures, loads, .. } = *facts.totals();
    let failure = facts.failure?;
    let site = facts.subject.site();
    if failures == 0 {
        return None;
    }
    let error = match &failure.error {
        Some(error) => facts.audience.reveal(error),
        None => "the error cannot be printed".to_owned(),
    };
    let text = format!("{failures} of the last {loads} loads failed: {error}");
    let since = Some(unix_millis(failure.at));
    Some(Warning { since, ..facts.warning(Severity::Error, "loads_fail", text, cure_of_failures(site)) })
}

/// The advice for failing loads, by the options that the function has already.
///
/// The advice never suggests stale values without `stale_if`. An error may be a refusal, and a stale value in
/// its place would let a disabled user in.
fn cure_of_failures(site: Option<&'static CallSite>) -> String {
    const ANSWERS: &str = "An answer such as \"not found\" or \"not allowed\" is not a failure: mark its \
                           error with `expected_error`";
    let Some(site) = site else {
        return format!(
            "{ANSWERS}. To return the last value in an outage, set both `stale_on_loader_error` and `stale_if` in the `RefreshOptions`"
        );
    };
    match (option(site, "stale_on_error"), option(site, "stale_if")) {
        (None, _) => format!(
            "Callers got the error. {ANSWERS}. To return the last value in an outage, add `stale_on_error = \"1h\"` with a \
             `stale_if` that accepts only the errors of an outage"
        ),
        (Some(window), None) => format!(
            "For {window} after a value expires, callers get it instead of any error (`stale_on_error`). If an error can be \
             an answer such as \"not allowed\", add a `stale_if` that accepts only the errors of an outage"
        ),
        (Some(window), Some(_)) => format!(
            "For {window} after a value expires, callers get it instead of an error that `stale_if` accepts. {ANSWERS}"
        ),
    }
}

fn bypassed(facts: &Facts<'_>) -> Option<Warning> {
    let left = spell(float(nanos(facts.bypass_left?)));
    let text = "An operator has bypassed its cache, so every call loads".to_owned();
    let cure = format!("The bypass ends in {left}, or when you end it on the function's page");
    Some(facts.warning(Severity::Warning, "bypassed_by_operator", text, cure))
}

fn never_called(facts: &Facts<'_>) -> Option<Warning> {
    let is_unused = facts.subject.counters().is_none() && facts.watched_for > LONG_UNUSED;
    if !is_unused {
        return None;
    }
    let text = "Not called since startup".to_owned();
    let cure = "Dead code, or a path that no request takes".to_owned();
    Some(facts.warning(Severity::Hint, "never_called", text, cure))
}

/// One loader asks for many keys, each with its own query ("N+1").
fn many_queries(facts: &Facts<'_>) -> Option<Warning> {
    let site = facts.subject.site()?;
    // The fix awaits the calls together, which a blocking function cannot do.
    if !site.is_async() {
        return None;
    }
    let (loader, queries) = facts.subject.counters()?.profile()?.many_queries()?;
    // The profile covers the time since the start. With fewer loads in the span, that case is over.
    let is_recent = facts.totals().loads >= u64::from(queries);
    if !is_recent || facts.report.load_ms.mean < ROUND_TRIP_MS {
        return None;
    }
    let loader = match shown_name(&loader, facts.audience) {
        Some(name) => format!("`{name}`"),
        None => "a key".to_owned(),
    };
    let text = format!("One load of {loader} made {queries} queries with this function (N+1)");
    let cure = match (option(site, "bulk"), option(site, "batch")) {
        (None, _) => "Give it `bulk = ids, batch`, and await its `one(..)` calls together, with `join_all`",
        (_, None) => "Add `batch`, and await its calls together, with `join_all`",
        _ => "`batch` merges only calls that wait at the same time. Await them together, with `join_all`",
    };
    Some(facts.warning(Severity::Warning, "many_queries_in_one_load", text, cure.to_owned()))
}

/// `batch` merges few calls, because their misses do not come at the same moment.
fn misses_arrive_apart(facts: &Facts<'_>) -> Option<Warning> {
    let site = facts.subject.site()?;
    if option(site, "batch_window").is_some() {
        return None;
    }
    let counters = facts.subject.counters()?;
    let unmerged = counters.sum(Count::UnmergedQuery);
    let all = counters.sum(Count::BulkQuery);
    let are_mostly_unmerged = 2 * unmerged > all;
    if unmerged < FEWEST_CALLS || !are_mostly_unmerged {
        return None;
    }
    let text = format!("{unmerged} of {all} queries served one call each, while another query was running");
    let cure = "With `batch_window = \"10ms\"`, a miss waits that long for others".to_owned();
    Some(facts.warning(Severity::Hint, "misses_arrive_apart", text, cure))
}

/// The name of the function with this namespace. Any other namespace is the start of a manual key.
fn shown_name(namespace: &str, audience: Audience) -> Option<&str> {
    match functions().iter().find(|site| site.escaped_namespace() == namespace) {
        Some(site) => Some(site.name()),
        None => (!namespace.is_empty() && audience == Audience::Operator).then_some(namespace),
    }
}

/// The entry expires before the next use of the key.
fn never_expires_in_use(facts: &Facts<'_>) -> Option<Warning> {
    let ttl_ms = facts.report.declared.ttl.ttl_ms?;
    if !facts.mostly_missed(MissReason::Expired) {
        return None;
    }
    let totals = facts.totals();
    let gap = totals.gap();
    let ttl = spell(float(ttl_ms) * 1e6);
    // With ten times the mean gap, an entry lives for about ten uses.
    let better = round_up(gap * 10.0);
    let hit = if totals.hits * 100 < totals.calls { "Never" } else { "Rarely" };
    let text = format!("{hit} hit: its TTL of {ttl} expires before the next use");
    let variable = variable_of_function(
        facts.subject.state()?.prefix_of_variables(),
        facts.subject.site()?.name(),
        "ttl",
    );
    let cure = format!(
        "Uses are {} apart. A TTL of {better} would hit: restart with `{variable}={}`, or change the attribute",
        spell(gap),
        better.replace(' ', "").replace("min", "m")
    );
    Some(facts.warning(Severity::Warning, "ttl_below_gap", text, cure))
}

/// At least 90 % of the calls ask for a key that the cache has never seen.
fn new_key_on_every_call(facts: &Facts<'_>) -> Option<Warning> {
    let totals = facts.totals();
    // A cache that has just started is expected to see new keys.
    if facts.watched_for < WARM
        || totals.calls < FEWEST_CALLS
        || totals.missed_because(MissReason::First) * 10 < facts.demand() * 9
    {
        return None;
    }
    let text = "Almost every call uses a new key".to_owned();
    let cure = match changing_argument(facts) {
        Some(argument) => {
            format!(
                "`{argument}` is the reason. Round it, or leave it out of the key if the result does not depend on it"
            )
        }
        None => format!(
            "Leave out of the key what does not change the result, or remove `#[cached]`{}",
            facts.note_on_callers()
        ),
    };
    Some(facts.warning(Severity::Warning, "new_key_every_call", text, cure))
}

/// Frequent writes cause many of the misses. The advice is about the one that has caused the most.
fn invalidated_often(facts: &Facts<'_>) -> Option<Warning> {
    let totals = facts.totals();
    let by = facts.invalidated_by.first()?;
    let is_frequent = facts.invalidated_by.iter().any(|by| by.per_minute >= 1.0 && by.entries_ended > 0);
    let misses_often = totals.misses * 5 >= facts.demand();
    let is_main_reason = facts.missed_by_invalidation() * 2 >= totals.misses;
    if totals.calls < FEWEST_CALLS || !is_frequent || !is_main_reason {
        return None;
    }
    let reach = Reach::of(by, facts.subject.site()?);
    // Most loads are needless then, even if most calls hit.
    let has_needless_loads = reach.can_be_narrowed() && by.entries_ended >= FEWEST_CALLS;
    if !misses_often && !has_needless_loads {
        return None;
    }
    // Such misses are the price of right answers, and nothing to mend while the cache still helps.
    if reach.may_be_exact() && totals.misses * 2 <= facts.demand() {
        return None;
    }
    let lives = spell(by.ended.mean_age());
    let rate = writes_per_minute(facts.invalidated_by);
    let text = format!("Invalidated {rate:.0} times a minute; entries live {lives}");
    let cure = reach.cure(by);
    let severity = if misses_often { Severity::Warning } else { Severity::Hint };
    Some(facts.warning(severity, "invalidated_often", text, cure))
}

/// Invalidations cause most reloads, and most reloads bring the same value again. That can happen at a high
/// hit ratio, and with rare writes.
fn unchanged_reloads(facts: &Facts<'_>) -> Option<Warning> {
    let Compared { sampled, unchanged, .. } = facts.reloads?;
    let totals = facts.totals();
    let reloads = totals.misses.saturating_sub(totals.missed_because(MissReason::First));
    let is_main_reason = facts.missed_by_invalidation() * 2 > reloads;
    if sampled < FEWEST_CALLS || unchanged * 2 <= sampled || !is_main_reason {
        return None;
    }
    let by = facts.invalidated_by.iter().find(|by| by.entries_ended > 0)?;
    let reach = Reach::of(by, facts.subject.site()?);
    if !reach.has_better_tags() {
        return None;
    }
    let text = format!("{unchanged} of {sampled} reloads returned the same value");
    Some(facts.warning(Severity::Hint, "unchanged_reloads", text, reach.cure(by)))
}

/// Most calls miss, mainly because cached values that the loader reads were invalidated.
fn ended_by_inner_values(facts: &Facts<'_>) -> Option<Warning> {
    let totals = facts.totals();
    let profile = facts.subject.counters()?.profile()?;
    let mostly_misses = totals.misses * 2 >= facts.demand();
    // `by_inner` counts since the start, so it is compared with all misses, not with those of the span.
    let by_inner = profile.inner_invalidations.load(Ordering::Relaxed);
    let is_main_reason = by_inner * 2 >= profile.misses().iter().sum();
    if totals.calls < FEWEST_CALLS || !mostly_misses || !is_main_reason {
        return None;
    }
    let latest = facts.because.as_ref().map_or_default(|because| format!(": lately {because}"));
    let text = format!("Rarely hits, because the cached values that it reads keep changing{latest}");
    Some(facts.warning(Severity::Warning, "ended_by_inner_values", text, MAY_LAG.to_owned()))
}

/// The loader is faster than a look-up. A mean of zero says that no load was timed.
fn cheap_load(facts: &Facts<'_>) -> Option<Warning> {
    let load = facts.report.load_ms.mean;
    let totals = facts.totals();
    if load == 0.0 || load >= CHEAP_MS || totals.finished_loads < FEWEST_CALLS {
        return None;
    }
    let text = format!("Loading takes {}, less than a lookup", spell(load * 1e6));
    let entries = facts.share.map_or(0, |share| share.entries);
    let cure = format!("Remove `#[cached]`: it also frees {entries} entries{}", facts.note_on_callers());
    Some(facts.warning(Severity::Hint, "load_cheaper_than_lookup", text, cure))
}

/// An option of the attribute, without its quotes.
fn option(site: &'static CallSite, name: &str) -> Option<&'static str> {
    site.settings().iter().find(|(known, _)| *known == name).map(|(_, value)| value.trim_matches('"'))
}

/// The argument of the key that differs in almost every entry, while the others repeat.
fn changing_argument(facts: &Facts<'_>) -> Option<String> {
    let site = facts.subject.site()?;
    let share = facts.share?;
    let parts: Vec<&str> = site.key_template().split(':').collect();
    // For each part of the template: the different values that it has in the example keys.
    let mut values = vec![HashSet::new(); parts.len()];
    for key in &share.examples {
        let key = key.as_str().strip_prefix(site.prefix())?;
        let segments: Vec<&str> = key.split(':').collect();
        // A part of the template can stand for several segments. Then the arguments cannot be told apart.
        if segments.len() != parts.len() {
            return None;
        }
        for (values, segment) in values.iter_mut().zip(segments) {
            values.insert(segment);
        }
    }
    let arguments = parts.iter().zip(&values).filter_map(|(part, values)| Some((argument_in(part)?, values)));
    let (changes, repeats): (Vec<_>, Vec<_>) =
        arguments.partition(|(_, values)| values.len() * 10 > share.examples.len() * 9);
    match changes.as_slice() {
        [(argument, _)] if share.examples.len() >= 10 && !repeats.is_empty() => Some((*argument).to_owned()),
        _ => None,
    }
}

/// `id` for the part `{id}` of a template. `None` for fixed text.
fn argument_in(part: &str) -> Option<&str> {
    part.strip_prefix('{')?.strip_suffix('}')
}

/// A time that people would write: the next of a few round ones.
fn round_up(time: f64) -> String {
    let seconds = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 21_600, 43_200, 86_400];
    let round = seconds.into_iter().map(f64::from).find(|seconds| seconds * 1e9 >= time);
    spell(round.unwrap_or(86_400.0) * 1e9)
}
