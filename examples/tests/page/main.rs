//! The live page of the actuator in a browser, with the traffic of the example service `airports`; and
//! the sandbox, which shares this program to save build time.
//!
//! `HYDRACACHE_TEST_WEBDRIVER` is the address of ChromeDriver. `cargo xtask test` starts it.

#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

mod airports;
mod audit;
#[cfg(feature = "sandbox")]
mod sandbox;
mod writes;

use std::time::Duration;

use serde_json::json;
use test_tools::speed;

const VIEWS: [&str; 6] =
    ["", "functions/airports.rank", "activity", "memory", "explain/country%3AUS", "explain/nobody%3A1"];

/// Limits for the first visit.
const BYTES: f64 = 200_000.0;
const FIRST_PAINT: Duration = Duration::from_secs(1);

#[tokio::test]
async fn the_first_visit_is_short_and_loads_nothing_from_elsewhere() {
    airports::test(async |browser| {
        let resources = browser
            .value(
                "[...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')]
                     .map(({ name, encodedBodySize }) => [name, encodedBodySize])",
            )
            .await;
        let resources: Vec<(String, f64)> = serde_json::from_value(resources).unwrap();
        let host = browser.page.trim_end_matches("/ui/");
        for (name, _) in &resources {
            assert!(name.starts_with(host), "{name} is not part of the actuator");
        }
        let bytes: f64 = resources.iter().map(|(_, bytes)| bytes).sum();
        assert!(resources.len() > 5 && bytes < BYTES, "{bytes} bytes in {resources:?}");
        // A hidden browser may paint later than it runs scripts.
        let paint = "performance.getEntriesByName('first-contentful-paint')[0]";
        browser.until(paint).await;
        let painted = browser.value(&format!("{paint}.startTime")).await;
        let painted = Duration::from_secs_f64(painted.as_f64().unwrap() / 1e3);
        assert!(painted < speed::limit(FIRST_PAINT), "the first content came after {painted:?}");
    })
    .await;
}

#[tokio::test]
async fn each_view_is_legible_on_each_screen_in_light_and_dark() {
    airports::test(async |browser| {
        for theme in ["light", "dark"] {
            browser.run(&format!("document.documentElement.dataset.theme = '{theme}'")).await;
            for view in VIEWS {
                browser.show(view).await;
                for width in [375, 768, 1024, 1440] {
                    browser.resize(width, 900).await;
                    let problems = browser.problems().await;
                    assert!(problems.is_empty(), "`{view}` in {theme} at {width} pixels: {problems:#?}");
                }
                browser.keep_picture(&format!("{}-{theme}", view.split('/').next().unwrap())).await;
            }
        }
        // Each refresh of the page resets the `style` of an element, but not a style sheet.
        let rule = "h1 { color: #888 !important; background: #777 !important; min-width: 3000px !important }";
        browser
            .run(&format!(
                "const sheet = new CSSStyleSheet(); sheet.replaceSync('{rule}'); document.adoptedStyleSheets = [sheet]"
            ))
            .await;
        let problems = browser.problems().await;
        assert!(
            problems.len() > 1 && problems[0].contains("pixels wide"),
            "the check can fail: {problems:#?}"
        );
    })
    .await;
}

#[tokio::test]
async fn a_function_with_new_keys_and_long_names_of_writers_is_shown_as_it_is() {
    let changed = "
        const real = window.fetch;
        window.fetch = async (address, ...more) => {
          const answer = await real(address, ...more);
          if (!String(address).endsWith('airports.rank')) return answer;
          const long = 'favorite_articles_'.repeat(5);
          const invalidated_by = [{ function: long, file: long, line: 1, target: long, per_minute: 1 }];
          const counts = { calls: 100, hits: 44, misses: 56, missed: { first: 56 } };
          return Response.json({ ...(await answer.json()), ...counts, invalidated_by });
        };";
    airports::test(async |browser| {
        browser.run(changed).await;
        browser.resize(1400, 900).await;
        browser.show("functions/airports.rank").await;
        browser.until("document.body.innerText.includes('nearly all misses were for new keys')").await;
        let table = "document.querySelector('[aria-label=Invalidators]').parentElement";
        assert_eq!(browser.value(&format!("{table}.scrollWidth - {table}.clientWidth")).await, 0);
    })
    .await;
}

#[tokio::test]
async fn a_cache_that_costs_time_says_so_and_namesakes_stay_apart() {
    let changed = "
        const real = window.fetch;
        window.fetch = async (address, ...more) => {
          const answer = await real(address, ...more);
          if (!String(address).endsWith('functions')) return answer;
          const report = await answer.json();
          Object.assign(report.totals, { calls: 9e6, saved_ms: -1200, sharing_ms: 2400, writes: 10, write_wait_ms: 400 });
          Object.assign(report.functions[0], { name: 'app::depts::service::find', saved_ms: -800 });
          Object.assign(report.functions[1], { name: 'app::users::service::find' });
          return Response.json(report);
        };";
    airports::test(async |browser| {
        browser.run(changed).await;
        let texts =
            [r"cost callers 1.2\ss more", r"10 writes waited 400\sms", r"−800\sms", "users::service::find"];
        browser.expect("negative-saving", &texts).await;
    })
    .await;
}

/// Some controls appear only with long lists. This repeats the functions of the example until there are 60,
/// and adds nine warnings, some of them equal.
const LONG_LISTS: &str = "
    const real = window.fetch;
    window.fetch = async (address, ...more) => {
      const answer = await real(address, ...more);
      const route = String(address).split('/').pop();
      if (!['functions', 'health'].includes(route)) return answer;
      const report = await answer.json();
      if (route === 'health') {
        const warning = (_, at) => (
          { severity: 'warning', function: 'airports.nearby', text: `Reason ${at % 2}`, cure: 'None', lost_ms: 9 - at }
        );
        report.warnings = Array.from({ length: 9 }, warning);
        return Response.json(report);
      }
      const copy = (_, at) => {
        const one = report.functions[at % report.functions.length];
        return { ...one, name: `${one.name}.${at}` };
      };
      report.functions = Array.from({ length: 60 }, copy);
      return Response.json(report);
    };";

#[tokio::test]
async fn the_list_of_functions_can_be_sorted_and_searched() {
    airports::test(async |browser| {
        let names = "[...document.querySelectorAll('tbody th a')].map((link) => link.textContent)";
        browser.click("Function").await;
        browser.until(&format!("{names}.length > 4 && {names}.join() === {names}.sort().join()")).await;
        browser.run(LONG_LISTS).await;
        browser.until("document.querySelector('[data-input=needle]')").await;
        browser.write("[data-input=needle]", "nearby.2").await;
        browser.until(&format!("{names}.every((name) => name.startsWith('airports.nearby.2'))")).await;
        browser.run("document.querySelector('[data-input=needle]').select()").await;
        browser.write("[data-input=needle]", "nobody").await;
        browser.until(&format!("{names}.length === 0")).await;
        browser.reload().await;
        browser.click("airports.nearby").await;
        browser.until("document.querySelector('h1.title')?.textContent === 'airports.nearby'").await;
        browser.click("← All functions").await;
        browser.until(&format!("{names}.length > 4")).await;
    })
    .await;
}

/// What an operator does: read what is wrong, and restart the service with the setting that the page
/// proposes.
#[tokio::test]
async fn the_page_names_the_most_wasteful_function_and_its_cure_works() {
    let mut cure = String::new();
    airports::test(async |browser| {
        let problem = "document.querySelector('.problems li')?.innerText";
        browser.until(&format!("{problem}?.includes('airports.rank')")).await;
        let found = browser.value(&format!("{problem}.match(/HYDRACACHE_\\w+=\\w+/)[0]")).await;
        cure = found.as_str().unwrap().to_owned();
        browser.resize(390, 900).await;
        // The last part of the variable stays on one line with its value.
        let lines = "const range = new Range(); range.selectNodeContents([...document.querySelectorAll('.cure code')]
            .find((code) => code.textContent.includes('TTL=')).lastChild); return range.getClientRects().length";
        assert_eq!(browser.run(lines).await, 1);
        browser.resize(1440, 1000).await;
        browser.gather_traffic_for_picture().await;
        browser.keep_picture("overview").await;
    })
    .await;
    let Some((variable, ttl)) = cure.split_once('=') else { return assert!(cure.is_empty(), "{cure}") };
    airports::test_with(&[(variable, ttl)], async |browser| {
        browser.show("functions/airports.rank").await;
        browser.until("parseFloat(document.querySelector('.because .saved').textContent) > 50").await;
    })
    .await;
}

#[tokio::test]
async fn a_tier_on_the_disk_is_shown_with_its_size_and_hits() {
    let folder = tempfile::tempdir().unwrap();
    let setting = ("HYDRACACHE_CACHES__DEFAULT__DISK", folder.path().to_str().unwrap());
    airports::test_with(&[setting], async |browser| {
        browser.click("Disk").await;
        browser.until(r"/Does the disk help\?[^]*Size\s+[1-9][^]*of at most 1[^]*Hits\s+\d/i.test(document.body.innerText)").await;
        assert_eq!(browser.problems().await, [""; 0]);
        browser.keep_picture("disk").await;
    })
    .await;
}

#[tokio::test]
async fn a_function_with_its_own_size_is_shown_with_how_full_it_is() {
    airports::test_with(&[("HYDRACACHE_FUNCTIONS__AIRPORTS_RANK__MAX_CAPACITY", "3")], async |browser| {
        for (view, more) in [("functions/airports.rank", ""), ("memory", "max_capacity[^]*")] {
            browser.show(view).await;
            browser
                .until(&format!("/{more}Own size[^]*3 of 3 entries/i.test(document.body.innerText)"))
                .await;
            assert_eq!(browser.problems().await, [""; 0]);
        }
        browser.keep_picture("own-size").await;
    })
    .await;
}

#[tokio::test]
async fn pause_and_theme() {
    airports::test(async |browser| {
        browser.click("Live").await;
        browser.until("document.querySelector('.pulse.off')").await;
        browser.click("Paused").await;
        browser.until("!document.querySelector('.pulse.off')").await;
        let background = "getComputedStyle(document.body).backgroundColor";
        let before = browser.value(background).await;
        browser.run("document.querySelector('[data-do=theme]').click()").await;
        assert_ne!(browser.value(background).await, before);
        let chosen = browser.value("localStorage.getItem('hydracache-theme')").await;
        assert!([json!("light"), json!("dark")].contains(&chosen), "{chosen}");
    })
    .await;
}

#[tokio::test]
async fn long_lists_are_shown_in_part_and_then_as_a_whole() {
    airports::test(async |browser| {
        browser.until("document.querySelector('.problems li')").await;
        browser.run(LONG_LISTS).await;
        let problems = |count| format!("document.querySelectorAll('.problems li').length === {count}");
        browser.click_until("Show 5 more", &problems(9)).await;
        browser.click_until("Show fewer", &problems(4)).await;
        let all = "document.querySelectorAll('tbody tr').length === 60";
        browser.click_until("Show all 60 functions", all).await;
    })
    .await;
}

#[tokio::test]
async fn keys_and_choices() {
    airports::test(async |browser| {
        let chart = "document.querySelector('[data-chart]')";
        let press = |target: &str, key: &str| {
            format!("{target}.dispatchEvent(new KeyboardEvent('keydown', {{ key: '{key}', bubbles: true }}))")
        };
        browser.until(&format!("{chart}?.dataset.points > 3")).await;
        browser.click("Live").await;
        browser.until("document.querySelector('.pulse.off')").await;
        browser.run(&press(chart, "ArrowLeft")).await;
        browser.run(&press(chart, "ArrowLeft")).await;
        browser.until(&format!("Number({chart}.ariaValueNow) === {chart}.dataset.points - 2")).await;
        browser.run(&press("document.body", "/")).await;
        browser.until("location.hash === '#/explain/'").await;
        browser.click("Paused").await;
        browser.show("activity").await;
        browser.click("Failures").await;
        browser.until("document.querySelector('[aria-pressed=true]').textContent === 'Failures'").await;
    })
    .await;
}
