name: A rolling restart
about: >-
  A deployment replaces the nodes one after the other. Two of three are always there, which is enough for the
  cluster to go on, and a change in the middle still reaches everybody. But each node comes back with an empty
  cache, so the source has more to do for a while. Restart slowly enough for it to keep up.
setup:
  link: cluster
  nodes: [a, b, c]
  rows: { price: $10 }
  load_time: 50ms
steps:
  - { name: Before, action: read, caller: Buyer, node: c, key: price }
  - { name: Node a restarts, action: stop, node: a }
  - { action: write, caller: Shop, key: price, value: $12 }
  - { action: invalidate, caller: Shop, node: b, key: price }
  - { action: start, node: a }
  - { name: Node b restarts, action: stop, node: b }
  - &read { action: read, caller: Buyer, node: c, key: price, expected_value: $12, expected_source: loader }
  - { action: start, node: b }
  - { name: Node c restarts, action: stop, node: c }
  - { action: start, node: c }
  - *read
assertions:
  - { name: "A load at first, one for the change, and one for the restart", metric: loader-calls, value: 3 }
