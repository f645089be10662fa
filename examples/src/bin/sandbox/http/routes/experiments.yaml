# Short scenarios, each with a cache of its own.

- request: POST /demo/scenarios/ttl
  summary: An entry ends with its time to live
  preset: ttl
  parameters: &ttl { key: greeting, value: Hello, ttl_ms: 1000 }
  scenario: &expiry
    setup: { options: { ttl: "${ttl_ms}ms" } }
    steps:
      - { action: put, key: $key, value: $value }
      - { action: get, key: $key, expected_value: $value }
      - { action: advance, time: "${ttl_ms}ms" }
      - { action: get, key: $key, expected_missing: true }

- request: POST /demo/scenarios/single-flight
  summary: Many callers share one load
  preset: single-flight
  parameters: { key: greeting, value: Hello, concurrency: 8, loader_delay_ms: 50 }
  scenario:
    setup: { load_time: "${loader_delay_ms}ms" }
    steps: [{ action: read, key: $key, value: $value, callers: $concurrency, expected_value: $value }]
    assertions: [{ metric: loader-calls, value: 1 }]
  answer: { loader_calls: /counters/loader-calls }

- request: POST /demo/scenarios/invalidation-race
  summary: An invalidation overtakes a load
  preset: invalidation-race
  parameters: { key: greeting, value: Hello, tag: greetings }
  scenario:
    setup: {}
    steps:
      - { action: hang }
      - { action: read, key: $key, value: $value, tags: [$tag], background: true }
      - { action: invalidate, tag: $tag }
      - { action: recover }
      - { action: wait }
      - { action: get, key: $key, expected_missing: true }
    assertions: [{ metric: stale-discards, value: 1 }]

- request: POST /demo/negative/missing-key
  summary: A key without a value
  preset: negative-suite
  parameters: { key: nothing }
  scenario: { setup: {}, steps: [{ action: get, key: $key, expected_missing: true }] }
  answer: &reproduced { expected_failure: /passed }

- request: POST /demo/negative/missing-user
  summary: A user whom the source does not have
  preset: negative-suite
  parameters: { id: 999999 }
  scenario: { setup: {}, steps: [{ action: load-user, id: $id, expected_missing: true }] }
  answer: *reproduced

- request: POST /demo/negative/loader-error
  summary: A load that fails stores nothing
  preset: negative-suite
  parameters: { key: "user:42" }
  scenario:
    setup: {}
    steps:
      - { action: fail }
      - { action: read, key: $key, expected_error: the source fails }
      - { action: contains, key: $key, expected_value: "false" }
  answer: *reproduced

- request: POST /demo/negative/expired-entry
  summary: A read that comes too late
  preset: negative-suite
  parameters: *ttl
  scenario: *expiry
  answer: *reproduced

- request: POST /demo/negative/invalidation-miss
  summary: A tag that no entry has invalidates nothing
  preset: negative-suite
  parameters: { tag: nothing }
  scenario:
    setup: {}
    steps:
      - { action: load-user, id: 42 }
      - { action: invalidate, tag: $tag }
      - { action: load-user, id: 42, expected_source: cache }
  answer: *reproduced

- request: POST /demo/faults/run
  summary: A load fails; then a slow one meets an invalidation
  parameters: { id: 42, loader_delay_ms: 100, invalidate_after_ms: 50 }
  scenario:
    setup: { load_time: "${loader_delay_ms}ms" }
    steps:
      - { action: fail }
      - { action: load-user, id: $id, expected_error: the source fails }
      - { action: recover }
      - { action: load-user, id: $id, background: true }
      - { action: advance, time: "${invalidate_after_ms}ms" }
      - { action: invalidate-user, id: $id }
      - { action: wait }
      - { action: load-user, id: $id, expected_source: loader }
  answer: { loader_error: /steps/1/error, discarded_loads: /counters/stale-discards }

- request: POST /demo/benchmarks/manual
  summary: How long callers wait for a slow source, on the manual clock
  parameters: { concurrency: 8, rounds: 25, unique_keys: 4, loader_delay_ms: 5 }
  scenario:
    setup: { load_time: "${loader_delay_ms}ms" }
    steps:
      - { action: read, key: item, value: x, keys: $unique_keys, callers: $concurrency, repeat: $rounds }
  answer: { requests: /latency/count, loader_calls: /counters/loader-calls }

- request: POST /demo/listeners/run
  summary: What each kind of listener hears
  parameters: { key: greeting, value: Hello, tag: greetings }
  scenario:
    # A callback has a thread of its own, and a link makes the scenario run in real time.
    setup: { access_events: [main], link: bus }
    steps:
      - { action: listen, caller: Mutations, to: mutations }
      - { action: listen, caller: Access, to: access }
      - { action: listen, caller: Key, key: $key }
      - { action: listen, caller: Tag, tag: $tag }
      - { action: listen, caller: Callback, to: callback }
      - { action: put, key: $key, value: $value, tags: [$tag] }
      - { action: get, key: $key }
      - { action: invalidate, tag: $tag }
      - { action: heard, caller: Mutations, expected_value: Stored TagInvalidated }
      - { action: heard, caller: Access, expected_value: Hit }
      - { action: heard, caller: Key, expected_value: Stored Hit }
      - { action: heard, caller: Tag, expected_value: Stored Hit TagInvalidated }
      - { action: heard, caller: Callback, expected_value: Stored TagInvalidated, eventually: true }
  answer:
    mutation_events: /steps/8/value
    access_events: /steps/9/value
    key_events: /steps/10/value
    tag_events: /steps/11/value
    callback_events: /steps/12/value

- request: POST /demo/events/preflight/run
  summary: Events exist only for listeners, and those of reads only where they are enabled
  scenario:
    setup: { nodes: [quiet, talkative], access_events: [talkative] }
    steps:
      - { action: load-user, id: 7 }
      - { name: no subscriber, action: count, metric: events-published, expected_value: "0" }
      - { action: listen, caller: Mutations, to: mutations }
      - { action: listen, caller: Disabled, to: access }
      - { action: listen, caller: Enabled, to: access, node: talkative }
      - { action: load-user, id: 42, repeat: 2 }
      - { action: get, key: "user:42", node: talkative }
      - { name: mutation subscriber, action: heard, caller: Mutations, expected_value: Stored }
      - { name: disabled access subscriber, action: heard, caller: Disabled, expected_value: "" }
      - { name: enabled access subscriber, action: heard, caller: Enabled, expected_value: Miss }
