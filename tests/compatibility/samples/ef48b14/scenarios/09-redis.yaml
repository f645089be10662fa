name: Two processes with Redis
about: >-
  Two instances of a service have two caches. Alone, each would load for itself and miss the other's
  invalidations. With Redis as a second tier behind the memory, a value that one has loaded serves both, and
  Redis tells the other when to drop its copy. Each message takes a moment, so node b may have to ask
  again. Here both run inside the sandbox, and only a real Redis server connects their caches.
setup:
  link: redis
  nodes: [a, b]
  rows: { price: $10 }
  load_time: 100ms
  options: { ttl: 5m }
steps:
  - { name: One load serves both, action: read, caller: Buyer at a, node: a, key: price }
  - { action: get, caller: Buyer at b, node: b, key: price, expected_source: tier, eventually: true }
  - { name: One invalidation reaches both, action: write, caller: Shop at a, key: price, value: $12 }
  - { action: invalidate, caller: Shop at a, node: a, key: price }
  - { action: read, caller: Buyer at b, node: b, key: price, expected_value: $12, eventually: true }
assertions:
  - { name: One load for each price, metric: loader-calls, value: 2 }
