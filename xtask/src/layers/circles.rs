//! Finds cycles among modules, and the imports that are the easiest to cut.

use std::collections::{BTreeMap, VecDeque};

/// For each module the modules it imports from, with the number of imports.
pub(super) type Graph<'a> = BTreeMap<&'a str, BTreeMap<&'a str, usize>>;

/// Cycles whose first steps, once cut, leave no cycle. The first step of each is the one with the fewest
/// imports.
///
/// Tangled modules have too many cycles to list; these are the shortest ones.
pub(super) fn find(mut graph: Graph<'_>) -> Vec<Vec<&str>> {
    let mut found = Vec::new();
    while let Some(mut circle) = shortest(&graph) {
        let imports = |step: usize| graph[circle[step]][circle[(step + 1) % circle.len()]];
        let weakest = (0..circle.len()).min_by_key(|&step| imports(step)).unwrap_or(0);
        circle.rotate_left(weakest);
        if let Some(targets) = graph.get_mut(circle[0]) {
            targets.remove(circle[1]);
        }
        found.push(circle);
    }
    found
}

fn shortest<'a>(graph: &Graph<'a>) -> Option<Vec<&'a str>> {
    graph.keys().filter_map(|start| circle_through(graph, start)).min_by_key(Vec::len)
}

/// The shortest way from a module back to itself.
fn circle_through<'a>(graph: &Graph<'a>, start: &'a str) -> Option<Vec<&'a str>> {
    let mut ways = VecDeque::from([vec![start]]);
    let mut seen = Vec::new();
    while let Some(way) = ways.pop_front() {
        for &next in way.last().and_then(|last| graph.get(last)).into_iter().flat_map(BTreeMap::keys) {
            if next == start {
                return Some(way);
            }
            if !seen.contains(&next) {
                seen.push(next);
                ways.push_back([&way[..], &[next]].concat());
            }
        }
    }
    None
}
