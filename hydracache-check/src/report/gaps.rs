//! Words each gap and its fixes.

use std::collections::BTreeSet;

use super::join;
use crate::comparison::{Fix, Gap, fixes};
use crate::program::Program;
use crate::queries::effects::{ALL, Change, Kind, Transaction};
use crate::source::FunctionKind;

pub(super) fn describe(program: &Program, gaps: &[Gap]) -> Vec<String> {
    let name = |function| program.names.shortest(function);
    let mut sorted: Vec<_> = gaps.iter().collect();
    sorted.sort_by_cached_key(|gap| {
        (program.file_of(gap.write), gap.line, name(gap.concern.read), name(gap.responsible))
    });

    let mut lines = Vec::new();
    let mut seen = BTreeSet::new();
    for gap in &sorted {
        // An upsert or a cascade may give several gaps that have the same fix.
        let advice = advice(program, gap);
        if seen.insert((gap.write, gap.line, gap.concern.read, gap.responsible, advice.clone())) {
            lines.push(headline(program, gap));
            lines.extend(advice);
        }
    }
    if let Some(last) = sorted.last() {
        let pair = format!("{:?}, {:?}", name(last.responsible), name(last.concern.read));
        lines.push(format!("if a stale value is fine, add `.allow_pair({pair}, \"why\")`"));
    }
    lines
}

fn headline(program: &Program, gap: &Gap) -> String {
    let name = |function| program.names.shortest(function);
    let caller = if gap.responsible == gap.write {
        String::new()
    } else {
        format!("its caller `{}` ", name(gap.responsible))
    };
    format!(
        "{}:{}: `{}` {}, but {caller}does not invalidate `{}`",
        program.file_of(gap.write),
        gap.line,
        name(gap.write),
        action(&gap.concern.change),
        name(gap.concern.read)
    )
}

fn action(Change { table, kind, cascade_of, made_by, .. }: &Change) -> String {
    let action = match kind {
        Kind::Insert => format!("inserts into `{table}`"),
        Kind::Delete => format!("deletes from `{table}`"),
        Kind::Update(set) if set.contains(ALL) => format!("updates `{table}`"),
        Kind::Update(set) => {
            format!("updates {}", join(set.iter().map(|column| format!("`{table}.{column}`")), ", "))
        }
    };
    match (made_by, cascade_of) {
        (Some(code), _) => format!("{action} (through the {code})"),
        (None, Some(parent)) => format!("{action} (a cascade from `{parent}`)"),
        (None, None) => action,
    }
}

fn advice(program: &Program, gap: &Gap) -> Vec<String> {
    let mut lines = Vec::new();
    let mut seen = BTreeSet::new();
    let tags = gap.invalidations(program).flat_map(|write| &write.tags).filter(|tag| seen.insert(*tag));
    let tags = join(tags.map(|tag| tag.replace("{}", "{..}")), ", ");
    if !tags.is_empty() {
        lines.push(format!("  its tags: {tags}"));
    }
    if gap.task.is_some() {
        lines.push(
            "  the write runs in a task or a worker's loop, so it must be invalidated there".to_owned(),
        );
    }
    for (label, fix) in ["fix", "or"].into_iter().zip(fixes(program, gap)) {
        lines.push(format!("  {label}: {}", word_fix(program, gap, fix)));
    }
    lines
}

fn word_fix(program: &Program, gap: &Gap, fix: Fix) -> String {
    let name = |function| program.names.shortest(function);
    let write = Write::of(program, gap);
    let price = format!("which reloads every value of `{}`", name(gap.concern.read));
    match fix {
        Fix::Exact(tags) => write.add_tags(&tags),
        Fix::SharedTag(tag) => format!("{}, which reloads every value with that tag", write.add_tags(&[tag])),
        Fix::AnyRow { read, entity } => {
            format!(
                "add `{entity}:*` to the tags of `{}`, which reloads all its values when any `{entity}` changes",
                name(read)
            )
        }
        Fix::AllEntries { path } => format!("{}, {price}", write.add_target(&format!("all({path})"))),
        Fix::NewTag { read, tag } => {
            format!(
                "add `{tag}` to the tags of `{}`, and {}, {price}",
                name(read),
                write.add_tags(std::slice::from_ref(&tag))
            )
        }
    }
}

/// The function that gets a fix.
struct Write<'a> {
    name: String,
    style: Style<'a>,
}

enum Style<'a> {
    ExistingAttribute,
    NewAttribute,
    /// A call on the `DbCache` transaction in this variable.
    Transaction(&'a str),
}

impl<'a> Write<'a> {
    fn of(program: &Program<'a>, gap: &Gap) -> Self {
        let function = gap.responsible;
        let name = format!("`{}`", program.names.shortest(function));
        let own = program.attributes.writes.get(&function);
        let is_annotated =
            own.is_some_and(|write| write.attributes.iter().any(|attribute| !attribute.puts()));
        let is_function = program.source.functions[function].kind == FunctionKind::Function;
        match &program.effects[function].transaction {
            _ if gap.task.is_some() => Self {
                name: format!("a new function that {name} calls to write and commit"),
                style: Style::NewAttribute,
            },
            _ if is_annotated => Self { name, style: Style::ExistingAttribute },
            _ if !is_function => {
                Self { name: format!("each function that uses {name}"), style: Style::NewAttribute }
            }
            Transaction::OfDbCache(variable) => Self { name, style: Style::Transaction(variable) },
            Transaction::Unfinished => Self {
                name: format!("the function that calls {name} and commits"),
                style: Style::NewAttribute,
            },
            _ => Self { name, style: Style::NewAttribute },
        }
    }

    fn add_tags(&self, tags: &[String]) -> String {
        match self.style {
            Style::ExistingAttribute => {
                format!(
                    "add {} to the tags of {}",
                    join(tags.iter().map(|tag| format!("`{tag}`")), " and "),
                    self.name
                )
            }
            Style::NewAttribute => self.add_target(&format!("tags = {tags:?}")),
            Style::Transaction(variable) => {
                let calls =
                    tags.iter().map(|tag| format!("`{variable}.invalidates_tag({})`", expression(tag)));
                format!("call {} in {}", join(calls, " and "), self.name)
            }
        }
    }

    fn add_target(&self, target: &str) -> String {
        match self.style {
            Style::ExistingAttribute => format!("add `{target}` to the `#[invalidates]` of {}", self.name),
            _ => format!("add `#[invalidates({target})]` to {}", self.name),
        }
    }
}

/// The code for a tag. Outside an attribute, a string is not a template.
fn expression(tag: &str) -> String {
    let Some((before, rest)) = tag.split_once('<') else { return format!("{tag:?}") };
    let (value, after) = rest.split_once('>').unwrap_or((rest, ""));
    match before.split_once(':') {
        Some((entity, "")) if after.is_empty() => format!("Tag::entity({entity:?}, <{value}>)"),
        _ => format!("format!(\"{before}{{}}{after}\", <{value}>)"),
    }
}
