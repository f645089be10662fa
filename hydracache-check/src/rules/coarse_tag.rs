//! `coarse_tag`: a write reloads all entries of a read. `comparison/ids/why_coarse.rs` finds the reasons.

use std::collections::{BTreeMap, BTreeSet};

use super::{Run, counted, join};
use crate::comparison::{Loss, Reason};
use crate::program::Program;
use crate::source::{FunctionId, read_text};

const ADVICE: &str = "tags by hand pay off for those of these reads that have the most loads: \
    see `docs/guide/invalidation.md` in the manual";

/// `fix` would only add the exact tags, and the coarse ones would still reload everything.
const LAST_STEP: &str =
    "if you change a query or what it binds, then run `HYDRACACHE_CHECK=prune cargo test`";

/// Empty if no read is coarse.
pub(crate) fn count(run: &Run) -> String {
    match coarse_reads(run).count() {
        0 => String::new(),
        count => format!(
            "{} with coarse tags: `HYDRACACHE_CHECK=explain cargo test` says why [coarse_tag]",
            counted(count, "read")
        ),
    }
}

/// `.bind(name.to_lowercase())`, where an id needs the argument itself.
pub(crate) fn explain(run: &Run) -> String {
    let mut lines: Vec<_> = coarse_reads(run).flat_map(|read| explain_read(run, read)).collect();
    if lines.is_empty() {
        return "no read has coarse tags".to_owned();
    }
    lines.extend([ADVICE, LAST_STEP].map(str::to_owned));
    lines.join("\n")
}

fn explain_read(run: &Run, read: FunctionId) -> Vec<String> {
    let Run { program, plan, .. } = *run;
    let name = run.quoted(read);
    let writes = emptying_writes(run, read);
    if writes.is_empty() {
        return vec![format!("{name} has a coarse tag, but no known write invalidates it [coarse_tag]")];
    }
    let names: BTreeSet<_> = writes.keys().map(|&write| run.quoted(write)).collect();
    let mut lines = vec![format!("{name} reloads all its entries after {} [coarse_tag]", join(names, ", "))];

    let losses: Vec<_> =
        plan.losses.iter().filter(|loss| loss.read == read && writes.contains_key(&loss.write)).collect();
    let reasons: BTreeSet<_> = losses.iter().map(|loss| (loss.place, words_for(program, loss))).collect();
    for ((function, line), words) in reasons {
        lines.push(format!("  {}:{line}: in {}, {words}", program.file_of(function), run.quoted(function)));
    }
    let mut sharing = BTreeMap::<_, BTreeSet<_>>::new();
    for (&write, target) in writes.iter().filter(|(id, _)| losses.iter().all(|loss| loss.write != **id)) {
        sharing.entry(target).or_default().insert(run.quoted(write));
    }
    for (target, names) in sharing {
        lines.push(format!("  it shares `{target}` with {}", join(names, ", ")));
    }
    lines
}

/// A read with only one entry has nothing to lose.
fn coarse_reads(run: &Run) -> impl Iterator<Item = FunctionId> {
    run.program.reads.iter().filter_map(|(&id, read)| {
        let has_entries = read.site.key_template().contains('{');
        let is_coarse = run.plan.tags_of(id).iter().any(|tag| !tag.contains(':'));
        (has_entries && is_coarse && !read.has_tags_by_hand).then_some(id)
    })
}

/// Each write after which the read may have no entry left, and the tag or target that does that.
fn emptying_writes<'a>(run: &Run<'a>, read: FunctionId) -> BTreeMap<FunctionId, &'a str> {
    let Run { program, plan, .. } = *run;
    let own = &program.reads[&read];
    let of_read: BTreeSet<_> = own.follows.iter().flat_map(|&id| plan.tags_of(id)).collect();
    let is_wildcard_of =
        |one: &str, other: &str| one.strip_suffix('*').is_some_and(|name| other.starts_with(name));
    let empties = |tag: &&str| {
        (!tag.contains(':') && of_read.contains(tag))
            || of_read.iter().any(|own| is_wildcard_of(own, tag) || is_wildcard_of(tag, own))
    };
    let end_of_target = format!("{})", program.source.functions[read].name);
    let mut writes = BTreeMap::new();
    for write in (0..program.effects.len()).filter(|id| !program.reads.contains_key(id)) {
        let attributes = program.attributes.writes.get(&write).into_iter().flat_map(|own| &own.attributes);
        let mut targets =
            attributes.filter(|attribute| own.links.is_target_of(attribute)).flat_map(|own| own.targets());
        let all = targets.find(|target| target.starts_with("all(") && target.ends_with(&end_of_target));
        let target = plan.tags_of(write).into_iter().find(empties).or(all.copied());
        writes.extend(target.map(|target| (write, target)));
    }
    writes
}

/// It says what the check has not understood, because the code may well do what the check has looked for.
fn words_for(program: &Program, Loss { table, reason, place, .. }: &Loss) -> String {
    let code = || {
        let file = &program.source.files[program.source.functions[place.0].file];
        let text = read_text(&file.path).unwrap_or_default();
        format!("\n    {}", text.lines().nth(place.1.saturating_sub(1)).unwrap_or_default().trim())
    };
    match reason {
        Reason::Binds { code, namesake } => {
            let code = code.split_whitespace().collect::<Vec<_>>().join(" ");
            let fix =
                namesake.as_ref().map(|own| format!("\n    fix, if they are equal: bind `{own}` instead"));
            format!("the check cannot follow `{code}` to an argument{}", fix.unwrap_or_default())
        }
        Reason::Inexact(column) => {
            format!("the check cannot prove that equal values of `{table}.{column}` give the same tag")
        }
        Reason::NotInKey(column) => {
            format!("the check did not find the value for `{table}.{column}` in the key")
        }
        Reason::Secret(column) => {
            format!("the key hides the value for `{table}.{column}`, so no tag gets that possible secret")
        }
        Reason::UnknownPart => {
            "the check did not understand a part of the query, such as a helper's condition".to_owned()
        }
        Reason::NotSelected => {
            format!("the check did not recognize a filter of `{table}` that equals an argument{}", code())
        }
        Reason::NotReturned(key) => {
            format!(
                "the check cannot follow `{table}.{key}` from each row of one plain query to the result{}",
                code()
            )
        }
        Reason::Indirect(cause) => format!("the check cannot follow an id to `{table}` through {cause}"),
        Reason::Elsewhere => "the check cannot tell that the write ends with this function".to_owned(),
        Reason::NotPassed(column) => {
            format!("the check cannot follow what it passes for `{table}.{column}` to an argument")
        }
        Reason::OtherType(column) => {
            format!("the check cannot prove that its type for `{table}.{column}` gives the read's tag")
        }
        Reason::Unknown(column) => format!(
            "the check cannot tell which values of `{table}.{column}` the changed rows have: it follows \
            `{column} = $1` and `({column}) values ($1)`, but not `or`, a list in `in`, `insert .. select` or SQL \
            built at run time{}",
            code()
        ),
    }
}
