name: One load for a thousand callers
about: >-
  A stampede hits three nodes at once. Single-flight on each node would still mean three loads, and fifty with
  fifty nodes. In a cluster each key has one owner. A function with `#[cached(loader)]` runs only there; each
  other node sends it one request and shares the answer among its own callers. A node that is paused for
  seconds loses its lease, and then loads for itself.
setup:
  link: cluster
  nodes: [a, b, c]
  rows: { score: "2:1" }
  load_time: 400ms
steps:
  - &fans
    action: read
    via: function
    key: score
    caller: Fan at a
    node: a
    callers: 334
    background: true
    expected_value: "2:1"
  - { <<: *fans, caller: Fan at b, node: b, callers: 333 }
  - { <<: *fans, caller: Fan at c, node: c, callers: 333 }
assertions:
  - { name: The source is asked once, metric: loader-calls, value: 1 }
