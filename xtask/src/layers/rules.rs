//! The rules: a pure function from the modules of a crate and their layers to the violations.

use std::collections::BTreeMap;
use std::fmt;

use super::circles::{self, Graph};
use super::model::Crate;
use super::order::Layers;

/// A broken rule.
pub(super) struct Violation {
    rule: String,
    /// The imports that break it, each as `file:line: path`.
    imports: Vec<String>,
    fix: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(formatter, "{}", self.rule)?;
        self.imports.iter().try_for_each(|import| writeln!(formatter, "  {import}"))?;
        write!(formatter, "  fix: {}", self.fix)
    }
}

/// An import between two modules of one folder.
struct Edge<'a> {
    /// The path of the folder from the crate root.
    folder: &'a [String],
    from: &'a str,
    to: String,
    /// `file:line: path`.
    import: String,
}

/// Every broken rule of one crate.
pub(super) fn violations(layers: &Layers, found: &Crate) -> Vec<Violation> {
    let edges = edges(found);
    let mut violations = unlisted(layers, found);
    violations.extend(upward(layers, &edges));
    violations.extend(circular(layers, &edges));
    violations
}

/// Imports between a module and its own children are left out: they are one module and its parts.
fn edges(found: &Crate) -> Vec<Edge<'_>> {
    let mut edges = Vec::new();
    for (from, module) in &found.modules {
        for import in &module.imports {
            let to = found.dependency(from, &import.path);
            let shared = from.iter().zip(&to).take_while(|(own, other)| own == other).count();
            if let (Some(own), Some(other)) = (from.get(shared), to.get(shared)) {
                let import = format!("{}:{}: `{}`", module.file, import.line, import.text);
                edges.push(Edge { folder: &from[..shared], from: own, to: other.clone(), import });
            }
        }
    }
    edges
}

/// The list of layers and the top-level modules must match.
fn unlisted(layers: &Layers, found: &Crate) -> Vec<Violation> {
    let folder = layers.folder;
    let violation = |rule, fix: &str| Violation {
        rule,
        imports: Vec::new(),
        fix: format!("{fix} the rows of `{folder}` in xtask/src/layers/order.rs"),
    };
    let modules: Vec<&str> =
        found.modules.keys().filter(|path| path.len() == 1).map(|path| path[0].as_str()).collect();
    let missing = modules
        .iter()
        .filter(|module| row(layers, module).is_none())
        .map(|module| violation(format!("{folder}: the module `{module}` is in no layer"), "add it to"));
    let gone =
        layers.rows.iter().copied().flatten().filter(|module| !modules.contains(module)).map(|module| {
            violation(
                format!("{folder}: the list of layers names `{module}`, which does not exist"),
                "remove it from",
            )
        });
    missing.chain(gone).collect()
}

/// Imports from a higher layer, grouped by the two modules.
fn upward(layers: &Layers, edges: &[Edge<'_>]) -> Vec<Violation> {
    let mut imports: BTreeMap<(&str, &str), Vec<String>> = BTreeMap::new();
    for edge in edges.iter().filter(|edge| edge.folder.is_empty()) {
        if row(layers, &edge.to).zip(row(layers, edge.from)).is_some_and(|(to, from)| to < from) {
            imports.entry((edge.from, &edge.to)).or_default().push(edge.import.clone());
        }
    }
    let violation = |((from, to), imports)| Violation {
        rule: format!("{}: `{from}` imports from `{to}`, which is a layer above it", layers.folder),
        imports,
        fix: format!("move what `{from}` needs down to its layer, or let `{to}` pass it in as an argument"),
    };
    imports.into_iter().map(violation).collect()
}

/// Cycles in each folder. At the top level, a cycle over several layers is an upward import already.
fn circular(layers: &Layers, edges: &[Edge<'_>]) -> Vec<Violation> {
    let mut folders: BTreeMap<&[String], Graph<'_>> = BTreeMap::new();
    for edge in edges {
        if !edge.folder.is_empty() || row(layers, edge.from) == row(layers, &edge.to) {
            let graph = folders.entry(edge.folder).or_default();
            *graph.entry(edge.from).or_default().entry(&edge.to).or_default() += 1;
        }
    }
    let circles = folders
        .into_iter()
        .flat_map(|(folder, graph)| circles::find(graph).into_iter().map(move |circle| (folder, circle)));
    circles.map(|(folder, circle)| circle_violation(layers, edges, folder, &circle)).collect()
}

fn circle_violation(layers: &Layers, edges: &[Edge<'_>], folder: &[String], circle: &[&str]) -> Violation {
    let steps: Vec<(&str, &str)> =
        circle.iter().copied().zip(circle.iter().copied().cycle().skip(1)).collect();
    let imports = steps.iter().flat_map(|&(from, to)| {
        edges.iter().filter(move |edge| edge.folder == folder && edge.from == from && edge.to == to)
    });
    let names: Vec<String> = circle.iter().chain(circle.first()).map(|name| format!("`{name}`")).collect();
    let place = std::iter::once(layers.folder).chain(folder.iter().map(String::as_str));
    Violation {
        rule: format!(
            "{}: modules import in a circle: {}",
            place.collect::<Vec<_>>().join("/"),
            names.join(" -> ")
        ),
        imports: imports.map(|edge| edge.import.clone()).collect(),
        fix: format!(
            "move what `{}` needs from `{}` into a module that both can import",
            steps[0].0, steps[0].1
        ),
    }
}

/// The row that lists a module, counted from the top.
fn row(layers: &Layers, module: &str) -> Option<usize> {
    layers.rows.iter().position(|row| row.contains(&module))
}
