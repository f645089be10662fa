# Routes that choose scenarios, or report on the sandbox. `views.rs` answers them.

- request: POST /demo/scenarios/document/run
  summary: Run a document; without a setup, on the cache of the profile
  view: run

- request: POST /demo/scenarios/document/run-alone
  summary: Run a document on caches of its own, as the page does
  view: run-alone

- request: POST /demo/scenarios/document/parse
  summary: Check a document in YAML or JSON, and return it as JSON
  view: parse

- request: POST /demo/scenarios/document/export
  summary: A document as a Rust test
  view: rust-test

- request: POST /demo/scenarios/file/run
  summary: Run a scenario of the catalog
  parameters: { path: golden-path.yaml }
  view: run-file

- request: POST /demo/scenarios/run
  summary: Run a preset
  parameters: { scenario: golden-path, flow_id: null }
  view: run-named

- request: POST /demo/self-test
  summary: Run all presets
  parameters: { scenario: self-test, flow_id: null }
  view: run-named

- request: POST /demo/replay
  summary: Run a preset, linked to an earlier flow
  parameters: { scenario: golden-path, flow_id: null, source_flow_id: null }
  view: run-named

- request: POST /demo/scenarios/suite/run
  summary: Run a list of presets, files and documents
  parameters: { name: suite, scenarios: [golden-path, ttl], flow_id: null }
  view: suite

- request: POST /demo/scenarios/suite/file/run
  summary: Run a suite of the catalog
  parameters: { path: regression-suite.json }
  view: suite-file

- request: POST /demo/profiles/compare
  summary: Run a preset with several profiles
  parameters: { scenario: golden-path, profiles: [memory, sqlite-memory, sqlite-file] }
  view: compare-profiles

- request: POST /demo/benchmarks/compare
  summary: Compare two sets of parameters of /demo/benchmarks/manual
  parameters: { baseline: { unique_keys: 50 }, candidate: { unique_keys: 4 } }
  view: compare-benchmarks

- request: GET /demo/events
  summary: The latest events
  parameters: { kind: null, key: null, tag: null, flow_id: null, limit: 2000 }
  view: events

- request: GET /demo/flows/{flow_id}/timeline
  summary: The events of a flow
  parameters: { flow_id: flow-1 }
  view: events

- request: POST /demo/flows/{flow_id}/replay
  summary: Run everything of a flow again
  parameters: { flow_id: flow-1 }
  view: replay

- request: POST /demo/import
  summary: Add the events of an export to the log
  parameters: { events: [], info: {}, readiness: {}, config: {}, report: {} }
  view: import

- request: GET /demo/export
  summary: Settings, report and events in one object
  view: export

- request: GET /demo/flows
  summary: The flows that can be replayed
  view: flows

- request: GET /demo/events/summary
  summary: Events by kind, source, flow, key and tag
  view: summary

- request: POST /demo/events/clear
  summary: Forget all events and flows
  view: clear

- request: POST /demo/reset
  summary: Empty the cache and the log and restore the rows
  view: reset

- request: GET /demo/scenarios/catalog
  summary: The scenarios and suites of the program
  view: catalog

- request: GET /demo/scenarios/files
  summary: The same as the catalog
  view: catalog

- request: GET /demo/presets
  summary: The names of the presets
  view: presets

- request: GET /ready
  summary: Whether the sandbox and its database answer
  view: ready

- request: GET /demo/config
  summary: The settings
  view: config

- request: GET /demo/security
  summary: Whether a token is required
  view: config

- request: GET /demo/report
  summary: Counters since the last reset
  view: report

- request: GET /demo/db/seed-report
  summary: The table and its first rows
  view: seeds

- request: GET /demo/observability/prometheus
  summary: The counters of the profile
  view: prometheus

- request: GET /demo/observability/traces/latest
  summary: The latest flow as a trace
  view: trace

- request: GET /demo/openapi/client-check
  summary: Whether client.js calls known routes
  view: client

- request: GET /demo/openapi/client-smoke
  summary: The same as client-check
  view: client
