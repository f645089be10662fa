//! Profiles, settings, and who may use the routes.

use serde_json::{Value, json};

use super::sandbox;
use super::server::Server;

async fn load(server: &Server) -> [Value; 2] {
    let answer = server.post("/demo/load/42", "").await;
    ["value", "source"].map(|field| answer[field].clone())
}

async fn golden_path(server: &Server, profile: &str) {
    assert_eq!(server.get("/ready").await, json!({ "status": "UP", "profile": profile }));
    server.post("/demo/reset", "").await;
    assert_eq!(load(server).await, ["Ada", "loader"]);
    assert_eq!(load(server).await, ["Ada", "cache"]);
    server.post("/demo/users/42", json!({ "name": "Grace" })).await;
    assert_eq!(load(server).await, ["Ada", "cache"]);
    server.post("/demo/invalidate/user/42", "").await;
    assert_eq!(load(server).await, ["Grace", "loader"]);
    assert_eq!(server.get("/demo/events?kind=cache-hit").await["events"].as_array().unwrap().len(), 2);
    assert_eq!(server.get("/demo/report").await["loader_calls"], 2);
}

#[tokio::test]
async fn the_golden_path_works_on_each_database() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("new/rows.sqlite");
    for profile in ["memory", "sqlite-memory", "postgres", "sqlite-file"] {
        let server = Server::of(sandbox(&["--profile", profile, "--sqlite-path"]).arg(&file));
        golden_path(&server, profile).await;
        assert_eq!(file.exists(), profile == "sqlite-file");
    }
}

/// A node that a busy machine has paused loses its lease, so a hit is certain only `eventually`.
#[tokio::test]
async fn profiles_with_several_nodes_share_invalidations_and_leave_no_files() {
    let on_other_node = |name| {
        let read = "action: load-user, id: 42, node: b, expected_source: cache, eventually: true";
        format!("{{ name: Other node, steps: [{{ {read}, expected_value: {name} }}] }}")
    };
    for profile in ["redis", "cluster"] {
        let folder = tempfile::tempdir().unwrap();
        let server = Server::of(sandbox(&["--profile", profile]).env("TMPDIR", folder.path()));
        assert_eq!(load(&server).await, ["Ada", "loader"]);
        server.post("/demo/scenarios/document/run", on_other_node("Ada")).await;
        server.post("/demo/users/42", json!({ "name": "Grace" })).await;
        server.post("/demo/invalidate/user/42", "").await;
        server.post("/demo/scenarios/document/run", on_other_node("Grace")).await;
        drop(server);
        assert_eq!(folder.path().read_dir().unwrap().count(), 0, "{profile}");
    }
}

#[tokio::test]
async fn variables_apply_unless_a_flag_overrides_them() {
    let log = tempfile::NamedTempFile::new().unwrap();
    for (flags, profile) in [(&[][..], "sqlite-memory"), (&["--backend", "memory"], "memory")] {
        let mut command = sandbox(flags);
        command.env("HYDRACACHE_SANDBOX_PROFILE", "sqlite-memory");
        golden_path(&Server::of(command.env("HYDRACACHE_SANDBOX_EVENT_LOG_PATH", log.path())), profile).await;
    }
    let log = std::fs::read_to_string(log).unwrap();
    let hits = log.lines().filter(|line| line.parse::<Value>().unwrap()["kind"] == "cache-hit");
    assert_eq!(hits.count(), 4, "the second start appends");
}

#[tokio::test]
async fn a_token_guards_all_but_static_files() {
    let server = Server::of(sandbox(&[]).env("HYDRACACHE_SANDBOX_TOKEN", "secret"));
    for request in ["GET /ready", "GET /demo/export", "POST /demo/reset", "GET /actuator/hydracache/caches"] {
        server.answer(request, "", 401).await;
        for (token, status) in [("secre", 401), ("secrets", 401), ("secret", 200)] {
            let response = server.request(request).bearer_auth(token).send().await.unwrap();
            assert_eq!(response.status(), status, "{request} with {token}");
            assert!(!response.text().await.unwrap().contains("secret"));
        }
    }
    for path in ["/", "/swagger-ui", "/openapi.json"] {
        server.get(path).await;
    }
}

#[tokio::test]
async fn without_a_token_other_sites_are_refused() {
    let server = Server::start(&[]);
    let cases =
        [("origin", "http://other.test", 403), ("host", "other.test", 403), ("host", "localhost", 200)];
    for (header, value, status) in cases {
        let response = server.request("POST /demo/reset").header(header, value).send().await.unwrap();
        assert_eq!(response.status(), status, "{header}: {value}");
    }
}
