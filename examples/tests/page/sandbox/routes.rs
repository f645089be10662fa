//! The HTTP routes, with the profile `memory`.

use serde_json::{Value, json};

use super::server::Server;
use super::{COURSE, assert_contains, files};

const RUN: &str = "/demo/scenarios/document/run-alone";

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// What "Execute" does in Swagger UI. The routes of clusters have a test of their own.
#[tokio::test]
async fn each_route_accepts_its_example_and_answers_with_its_fields() {
    let server = Server::start(&[]);
    let document = server.get("/openapi.json").await;
    let paths = document["paths"].as_object().unwrap();
    assert!(paths.len() > 60, "{}", paths.len());
    for (path, methods) in paths.iter().filter(|(path, _)| !path.starts_with("/demo/cluster/")) {
        server.post("/demo/cache/put", json!({ "flow_id": "flow-1" })).await;
        let (method, operation) = methods.as_object().unwrap().iter().next().unwrap();
        let path = list(&operation["parameters"]).iter().fold(path.clone(), |path, parameter| {
            let name = format!("{{{}}}", parameter["name"].as_str().unwrap());
            path.replace(&name, parameter["schema"]["default"].to_string().trim_matches('"'))
        });
        let example = &operation["requestBody"]["content"]["application/json"]["example"];
        let answer =
            if method == "get" { server.get(&path).await } else { server.post(&path, example).await };
        assert_ne!(answer["passed"], false, "{path}: {answer}");
        assert!(!path.contains("negative") || answer["expected_failure"] == true, "{path}");
        let schema = &operation["responses"]["200"]["content"]["application/json"]["schema"];
        for (field, _) in schema["allOf"][1]["properties"].as_object().into_iter().flatten() {
            assert!(!answer[field].is_null(), "{path} has no `{field}`");
        }
    }
}

#[tokio::test]
async fn the_routes_of_clusters_report_what_their_nodes_did() {
    let server = Server::start(&[]);
    let payload = json!({ "cluster": "shop", "key": "shop:user:1", "value": "Eve", "flow_id": "tour" });
    let run = async |name| server.post(&format!("/demo/cluster/{name}/run"), &payload).await;
    let (lifecycle, ownership, transfer, routed, through, load, adapters) = tokio::join!(
        run("lifecycle"),
        run("ownership"),
        run("ownership-transfer"),
        run("routed-peer-fetch"),
        run("read-through"),
        run("owner-load"),
        run("real-adapters"),
    );
    assert_eq!(list(&lifecycle["candidates"]).len(), 2);
    assert_eq!(ownership["peer_fetch"]["value"], "Eve");
    assert_ne!(transfer["new_owner"], transfer["owner"]);
    assert_eq!(transfer["rejoined"]["generation"], 4, "{}", transfer["rejoined"]);
    assert_eq!(routed["routed_peer_fetch"]["value"], "Eve");
    assert_eq!(routed["router_diagnostics"]["hits"], 1);
    assert!(routed["endpoints"][routed["owner"].as_str().unwrap()].is_string());
    assert_eq!(list(&routed["timeline"]).len(), 3);
    assert_eq!([&through["first_read"]["source"], &through["second_read"]["source"]], ["owner", "cache"]);
    assert_eq!(through["read_through_diagnostics"]["remote_hits"], 1);
    assert_eq!(load["loader_calls"], 1);
    assert_eq!(adapters["commands_committed"], 3);
}

#[tokio::test]
async fn the_manual_clock_gives_the_same_report_each_time() {
    let server = Server::start(&[]);
    let catalog = server.get("/demo/scenarios/catalog").await;
    assert_eq!(list(&catalog["files"]).len(), files(COURSE).len());
    for file in list(&catalog["files"]).iter().filter(|file| file["real_time"] == false) {
        let run = async || {
            let mut report = server.post(RUN, file["text"].as_str().unwrap()).await;
            report["flow_id"].take();
            report
        };
        let (first, second) = tokio::join!(run(), run());
        assert_eq!(first, second, "{}", file["path"]);
    }
}

#[tokio::test]
async fn the_manual_clock_gives_no_rate() {
    let answer = Server::start(&[]).post("/demo/benchmarks/compare", "").await;
    assert_eq!(answer["verdict"], "candidate-better");
    assert_eq!(answer["baseline"].get("requests_per_second"), Some(&Value::Null));
    assert_eq!(answer.get("requests_per_second_delta"), Some(&Value::Null));
}

#[tokio::test]
async fn each_miss_has_its_reason() {
    let report = Server::start(&[]).post(RUN, include_str!("scenarios/eviction.yaml")).await;
    let misses = list(&report["timeline"]).iter().filter(|event| event["kind"] == "cache-miss");
    let reasons = misses.map(|event| event["why"].as_str().unwrap().split_once("because ").unwrap().1);
    let expected = [
        "nothing is stored under this key.",
        "its entry was evicted to make room.",
        "the time to live of its entry has ended.",
        "it was invalidated.",
        "nothing is stored under this key.",
    ];
    assert_eq!(reasons.collect::<Vec<_>>(), expected);
}

#[tokio::test]
async fn a_parsed_document_runs() {
    let server = Server::start(&[]);
    let parsed =
        server.post("/demo/scenarios/document/parse", include_str!("scenarios/one-cache.yaml")).await;
    assert_eq!(server.post("/demo/scenarios/document/run", parsed).await["passed"], true);
}

#[tokio::test]
async fn a_flow_is_filtered_replayed_exported_and_imported() {
    let server = Server::start(&[]);
    server.post("/demo/load/7", "").await;
    server.post("/demo/functions/double/21?flow_id=mine", "").await;
    let events = server.get("/demo/events?flow_id=mine&limit=1").await;
    assert_eq!(list(&events["events"]).iter().map(|event| &event["flow_id"]).collect::<Vec<_>>(), ["mine"]);
    let replay = server.post("/demo/flows/mine/replay", "").await;
    assert_eq!([&replay["steps"][0]["value"], &replay["steps"][0]["source"]], ["42", "cache"]);
    let (bundle, summary) = (server.get("/demo/export").await, server.get("/demo/events/summary").await);
    assert_eq!(bundle["report"]["function_calls"], 1);
    server.post("/demo/events/clear", "").await;
    server.post("/demo/import", bundle).await;
    assert_eq!(server.get("/demo/events/summary").await, summary);
}

#[tokio::test]
async fn arguments_stay_text() {
    let server = Server::start(&["--profile", "sqlite-memory"]);
    for name in ["${id} $id", "'); --", "\" }\n- *a", "null", "", "🦀\u{7f}\u{85}\u{2028}"] {
        server.post("/demo/users/1", json!({ "name": name })).await;
        server.post("/demo/invalidate/user/1", "").await;
        assert_eq!(server.post("/demo/load/1", "").await["value"], name);
    }
}

#[tokio::test]
async fn wrong_requests_get_a_cure() {
    let server = Server::start(&[]);
    let cases = [
        ("load/ada", "", "`id` must be a number"),
        ("cache/put", r#"{"vaule": "x"}"#, "did you mean `value`?"),
        ("cache/put", "[", "must be a JSON object"),
        ("scenarios/file/run", r#"{"path": "Cargo.toml"}"#, "unknown file"),
        ("scenarios/document/run", &"x".repeat(1 << 20), "at most 64 KiB"),
        ("scenarios/document/run", "{ name: a, steps: [{ action: advance, time: 1h }] }", "more than 1m"),
    ];
    for (path, body, cure) in cases {
        let answer = server.answer(&format!("POST /demo/{path}"), body, 400).await;
        assert_contains(answer["error"].as_str().unwrap(), cure);
    }
}
