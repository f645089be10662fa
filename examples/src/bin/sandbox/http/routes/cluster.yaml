# Scenarios with several nodes, in real time. `cluster` names the run.

- request: POST /demo/distributed/invalidation/run
  summary: Invalidations of a tag, of a key and of everything reach another cache
  parameters: { key: "user:42", tag: users, value: Ada }
  scenario:
    setup: { link: bus, nodes: [a, b] }
    steps:
      - &fill { action: read, node: b, key: $key, value: $value, tags: [$tag], expected_source: loader }
      - { action: invalidate, node: a, tag: $tag }
      - &gone { action: get, node: b, key: $key, expected_missing: true, eventually: true }
      - *fill
      - { action: invalidate, node: a, key: $key }
      - *gone
      - *fill
      - { action: flush, node: a }
      - *gone

- request: POST /demo/cluster/lifecycle/run
  summary: A member and a client invalidate for each other, leave, and keep their entries
  parameters:
    { cluster: lab, key: "user:42", second_key: "user:99", retained_key: kept, tag: users, value: Ada }
  scenario:
    name: $cluster
    setup: { link: peers, nodes: [member, client] }
    steps:
      - { action: read, node: client, key: $key, value: $value, tags: [$tag] }
      - { action: invalidate, node: member, tag: $tag }
      - &left { action: get, node: client, key: $key, expected_missing: true, eventually: true }
      - { action: read, node: member, key: $second_key, value: $value }
      - { action: invalidate, node: client, key: $second_key }
      - { action: get, node: member, key: $second_key, expected_missing: true, eventually: true }
      - { action: read, node: client, key: $retained_key, value: $value }
      - { action: leave, node: client }
      - { action: leave, node: member }
      - { action: get, node: client, key: $retained_key, expected_value: $value }
  answer: { candidates: /peers/bridge/candidates }

- request: POST /demo/cluster/ownership/run
  summary: A client copies a value from its owner, and the owner invalidates the copy
  parameters: &parameters { cluster: lab, key: "user:42", tag: users, value: Ada }
  scenario:
    name: $cluster
    setup: &peers { link: peers, nodes: [client, member-a, member-b], rows: { "${key}": $value } }
    steps:
      - &find { action: find-owner, key: $key }
      - &load { action: read, node: owner, key: $key, tags: [$tag] }
      - &copy { action: read, via: read-through, key: $key, tags: [$tag], expected_value: $value }
      - { action: invalidate, node: owner, tag: $tag }
      - *left
  answer: { owner: /steps/0/value, peer_fetch: /steps/2 }

- request: POST /demo/cluster/ownership-transfer/run
  summary: The owner stops, another member takes over, and the first returns with a newer generation
  parameters: *parameters
  scenario:
    name: $cluster
    setup: *peers
    steps:
      - *find
      - *load
      - &fetch { action: read, via: router, key: $key, expected_value: $value }
      - { action: stop, node: owner }
      - *find
      - { action: read, via: router, key: $key, expected_missing: true }
      - { action: read, via: owner-load, key: $key, expected_value: $value }
      - *fetch
      - { action: start, node: owner }
  answer: { owner: /steps/0/value, new_owner: /steps/4/value, rejoined: /peers/bridge/admitted/3 }

- request: POST /demo/cluster/routed-peer-fetch/run
  summary: A client fetches a value from the address that its owner has announced
  parameters: *parameters
  scenario: { name: $cluster, setup: *peers, steps: [*find, *load, *fetch] }
  answer:
    events: /timeline
    owner: /steps/0/value
    routed_peer_fetch: /steps/2
    router_diagnostics: /peers/router
    endpoints: /peers/endpoints
    timeline: /steps

- request: POST /demo/cluster/read-through/run
  summary: The first read asks the owner, and the second finds a copy
  parameters: *parameters
  scenario:
    name: $cluster
    setup: *peers
    steps:
      - *find
      - *load
      - { <<: *copy, expected_source: owner }
      - { <<: *copy, expected_source: cache }
      - &kept { action: get, key: $key, expected_value: $value }
      - *fetch
  answer:
    owner: /steps/0/value
    first_read: /steps/2
    second_read: /steps/3
    hydrated_value: /steps/4/value
    read_through_diagnostics: /peers/read_through
    router_diagnostics: /peers/router

- request: POST /demo/cluster/owner-load/run
  summary: The owner loads once for many callers, and rejects requests that are not for it
  parameters: { <<: *parameters, concurrency: 8 }
  scenario:
    name: $cluster
    setup: { <<: *peers, load_time: 50ms }
    steps:
      - *find
      - { <<: *copy, via: owner-load, callers: $concurrency }
      - *kept
      - { <<: *kept, node: owner }
      - &rejected
        action: read
        via: owner-load
        key: "${key}:2"
        fault: missing-loader
        expected_error: unregistered
      - { <<: *rejected, fault: stale-generation, expected_error: GenerationMismatch }
      - { <<: *rejected, fault: wrong-owner, expected_error: GenerationMismatch }
    assertions: [{ metric: loader-calls, value: 1 }]
  answer:
    owner: /steps/0/value
    loader_calls: /counters/loader-calls
    missing_loader: /steps/4
    stale_generation: /steps/5
    wrong_owner: /steps/6

- request: POST /demo/cluster/real-adapters/run
  summary: Gossip finds the nodes, and a raft log admits them
  parameters: *parameters
  scenario: { name: $cluster, setup: *peers, steps: [*find] }
  answer: { bridge: /peers/bridge, commands_committed: /peers/commands_committed }
