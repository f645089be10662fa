name: A node cut off from its cluster
about: >-
  A node that hears nothing also hears no invalidations. So a node may answer from memory only while it has a
  lease: a permission of the cluster that lasts three seconds. An invalidation waits until each node has
  confirmed it or has lost its lease. The lonely node then asks the source for everything. It is slower, but
  after the invalidation has returned, nobody sees the old price.
setup:
  link: cluster
  nodes: [a, b, c]
  rows: { price: $10 }
  load_time: 50ms
steps:
  - { name: Connected, action: read, caller: Buyer at c, node: c, key: price }
  - { name: Cut off, action: cut, node: c }
  - { action: write, caller: Shop at a, key: price, value: $12 }
  - { action: invalidate, caller: Shop at a, node: a, key: price }
  - &read { action: read, caller: Buyer at c, node: c, key: price, expected_value: $12 }
  - { name: Connected again, action: reconnect, node: c }
  - { <<: *read, expected_source: cache, eventually: true }
assertions:
  - { name: The node answers from memory again once it has a lease, metric: hits, value: 1 }
