name: Eviction, and the other ends of an entry
setup: { capacity: 8, options: { ttl: 1h } }
steps:
  - &miss { action: load-user, id: 42, expected_source: loader }
  - { action: evict }
  - *miss
  - { action: advance, time: 1h }
  - *miss
  - { action: invalidate-user, id: 42 }
  - *miss
  - { action: reset }
  - *miss
assertions:
  - { metric: evictions, value: 1 }
