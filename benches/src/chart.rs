//! Draws `calls.svg` from the table of results in `benches/results.md`.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use crate::readme::main_table;
use crate::rows::shapes::TITLE;

/// The chart shows the first lines of the table, which are the hits with short keys.
const WORKLOADS: usize = 5;
const CACHES: usize = 4;

// Sizes in pixels.
const WIDTH: f64 = 760.0;
const NAMES: f64 = 120.0;
const LINE: f64 = 20.0;
const BAR: f64 = 14.0;
const TOP: f64 = 36.0;

/// Draws the chart again from `benches/results.md`.
pub(crate) fn write() -> Result<(), String> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"));
    let results = fs::read_to_string(folder.join("results.md")).map_err(|error| error.to_string())?;
    fs::write(folder.join("calls.svg"), draw(&results)?).map_err(|error| error.to_string())
}

/// The chart as SVG: for each workload one bar for each cache, the shortest first.
fn draw(results: &str) -> Result<String, String> {
    let groups = read(results).ok_or_else(|| format!("the results have no table `{TITLE}`"))?;
    let longest = groups.iter().flat_map(|(_, bars)| bars).map(|bar| bar.1).fold(1.0, f64::max);
    let (mut shapes, mut top) = (String::new(), TOP);
    for (workload, bars) in groups {
        let _ = writeln!(shapes, "<text class=\"bold\" x=\"{NAMES}\" y=\"{}\">{workload}</text>", top + 20.0);
        top += LINE + 8.0;
        for (name, value) in bars {
            let length = (WIDTH - NAMES - 60.0) * value / longest;
            let class = if name == "HydraCache" { " class=\"own\"" } else { "" };
            let (text, before, after) = (top + 12.0, NAMES - 8.0, NAMES + length + 6.0);
            let _ = writeln!(
                shapes,
                "<text x=\"{before}\" y=\"{text}\" text-anchor=\"end\">{name}</text>\
                 <rect{class} x=\"{NAMES}\" y=\"{top}\" width=\"{length:.1}\" height=\"{BAR}\" rx=\"2\"/>\
                 <text x=\"{after:.1}\" y=\"{text}\">{value:.0}</text>"
            );
            top += LINE;
        }
    }
    let (title, height) = (format!("{TITLE}: nanoseconds, less is better"), top + 8.0);
    Ok(format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {WIDTH} {height}\" role=\"img\" \
         font-family=\"system-ui, sans-serif\" font-size=\"13\">\n\
         <title>{title}</title>\n\
         <style>text {{ fill: #24292f }} rect {{ fill: #8c959f }} .own {{ fill: #0969da }} .own + text, .bold {{ font-weight: 600 }}\n\
         @media (prefers-color-scheme: dark) {{ text {{ fill: #e6edf3 }} rect {{ fill: #6e7681 }} .own {{ fill: #4493f8 }} }}</style>\n\
         <text class=\"bold\" x=\"8\" y=\"24\">{title}</text>\n{shapes}</svg>\n"
    ))
}

/// A workload, and the name and the figure of each cache.
type Group = (String, Vec<(String, f64)>);

fn read(results: &str) -> Option<Vec<Group>> {
    let cells =
        |line: &str| line.trim_matches('|').split('|').map(|cell| cell.trim().replace('`', "")).collect();
    let mut table = main_table(results)?.map(cells);
    let header: Vec<String> = table.next()?;
    let group = |line: Vec<String>| {
        let bar = |at: usize| Some((header.get(at)?.clone(), line.get(at)?.replace(',', "").parse().ok()?));
        let mut bars: Vec<(String, f64)> = (1..=CACHES).map(bar).collect::<Option<_>>()?;
        bars.sort_by(|one, other| one.1.total_cmp(&other.1));
        Some((line.first()?.clone(), bars))
    };
    // The line below the header has no figures.
    table.skip(1).take(WORKLOADS).map(group).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_chart_shows_the_results() {
        let svg = draw(include_str!("../results.md")).unwrap();
        assert_eq!(svg, include_str!("../calls.svg"), "run the benchmark with `--chart`");
        assert_eq!(svg.matches("<rect").count(), WORKLOADS * CACHES);
    }

    #[test]
    fn a_missing_table_is_an_error() {
        assert!(draw("# Benchmarks").unwrap_err().contains(TITLE));
    }
}
