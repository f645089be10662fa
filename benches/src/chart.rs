//! Draws the chart of the project's README from the table of results in `benches/README.md`.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use crate::contestants::{parts, store};
use crate::rows::cores::TITLE;

/// The column of the table that the chart shows: the throughput of all threads.
const COLUMN: usize = 2;

/// Lines of the table that are not caches.
const NOT_CACHES: [&str; 3] = ["minimal hit", store::NAME, parts::ALONE[0]];

// Sizes in pixels.
const WIDTH: f64 = 760.0;
const NAMES: f64 = 330.0;
const LINE: f64 = 24.0;
const BAR: f64 = 16.0;
const TOP: f64 = 48.0;

/// Draws the chart again from `benches/README.md`.
pub(crate) fn write() -> Result<(), String> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"));
    let results = fs::read_to_string(folder.join("README.md")).map_err(|error| error.to_string())?;
    fs::write(folder.join("hits.svg"), draw(&results)?).map_err(|error| error.to_string())
}

/// The chart as SVG: one bar for each cache, the longest first.
fn draw(results: &str) -> Result<String, String> {
    let (title, mut bars) = read(results).ok_or_else(|| format!("the results have no table `{TITLE}`"))?;
    bars.sort_by(|one, other| other.1.total_cmp(&one.1));
    let longest = bars.first().map_or(1.0, |bar| bar.1);
    let height = TOP + LINE * bars.iter().map(|_| 1.0).sum::<f64>() + 8.0;
    let mut svg = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {WIDTH} {height}\" role=\"img\" \
         font-family=\"system-ui, sans-serif\" font-size=\"13\">\n\
         <title>{title}: millions of hits per second</title>\n\
         <style>text {{ fill: #24292f }} rect {{ fill: #8c959f }} .own {{ fill: #0969da }} .own + text, .bold {{ font-weight: 600 }}\n\
         @media (prefers-color-scheme: dark) {{ text {{ fill: #e6edf3 }} rect {{ fill: #6e7681 }} .own {{ fill: #4493f8 }} }}</style>\n\
         <text class=\"bold\" x=\"8\" y=\"24\">{title}: million hits per second, more is better</text>\n"
    );
    let mut top = TOP;
    for (name, value, shown) in &bars {
        let length = (WIDTH - NAMES - 60.0) * value / longest;
        let class = if name.starts_with("HydraCache") { " class=\"own\"" } else { "" };
        let (text, after) = (top + 13.0, NAMES + length + 6.0);
        let _ = writeln!(
            svg,
            "<text x=\"{}\" y=\"{text}\" text-anchor=\"end\">{name}</text>\
             <rect{class} x=\"{NAMES}\" y=\"{top}\" width=\"{length:.1}\" height=\"{BAR}\" rx=\"2\"/>\
             <text x=\"{after:.1}\" y=\"{text}\">{shown}</text>",
            NAMES - 8.0
        );
        top += LINE;
    }
    svg.push_str("</svg>\n");
    Ok(svg)
}

/// The name and the figure of a cache, as a number and as text.
type Bar = (String, f64, String);

/// The title of the table, and its bars.
fn read(results: &str) -> Option<(String, Vec<Bar>)> {
    let begin = results.find(&format!("### {TITLE}"))?;
    let mut lines = results[begin..].lines();
    let title = lines.next()?.trim_start_matches("### ").to_owned();
    let mut table = lines.skip_while(|line| !line.starts_with('|')).take_while(|line| line.starts_with('|'));
    // The header and the line below it.
    table.nth(1)?;
    let bar = |line: &str| {
        let cells: Vec<_> = line.trim_matches('|').split('|').map(str::trim).collect();
        let figure = *cells.get(COLUMN)?;
        let name = cells[0].replace("`#[cached]`", "HydraCache `#[cached]`").replace('`', "");
        Some((name.replace('&', "&amp;").replace('<', "&lt;"), figure.parse().ok()?, figure.to_owned()))
    };
    let caches = table.filter(|line| !NOT_CACHES.iter().any(|name| line.starts_with(&format!("| {name} |"))));
    caches.map(bar).collect::<Option<Vec<_>>>().map(|bars| (title, bars))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_chart_shows_the_results() {
        let svg = draw(include_str!("../README.md")).unwrap();
        assert_eq!(svg, include_str!("../hits.svg"), "run the benchmark with `--chart`");
        assert_eq!(svg.matches("<rect").count(), 14);
    }

    #[test]
    fn a_missing_table_is_an_error() {
        assert!(draw("# Benchmarks").unwrap_err().contains(TITLE));
    }
}
