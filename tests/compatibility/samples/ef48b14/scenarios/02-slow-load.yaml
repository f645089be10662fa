name: A slow load against an invalidation
about: >-
  The price changes while an answer with the old price is on its way. The shop does the right thing: it
  invalidates, which tells the cache to forget the price. But there is nothing to forget yet. Hand-written
  code then stores the late answer, and nobody will invalidate it again: the old price stays for good.
  HydraCache remembers the invalidation and discards the late answer. Only the early buyer, who asked before
  the change, still sees it. Below, the same story runs both ways.
setup:
  rows: { price: $10 }
  load_time: 2s
# Try `options: { ttl: 2h }` in the setup: a time to live only limits how long the price is wrong.
# Or set `load_time: 500ms`: the load ends before the invalidation, which is why tests rarely find this bug.
# The page then lists the expectations that no longer hold.
steps:
  - { name: "By hand (look, load, store): the slow load wins", action: reset }
  - { action: read, via: hand, caller: Early buyer, key: price, background: true }
  - { action: advance, time: 1s }
  - { action: write, caller: Shop, key: price, value: $12 }
  - { action: invalidate, caller: Shop, key: price }
  - { action: advance, time: 1h }
  - &late { action: read, via: hand, caller: Late buyer, key: price, expected_value: $10 }
  - { action: advance, time: 7days }
  - *late

  - { name: "With HydraCache: the invalidation wins", action: reset }
  - { action: read, caller: Early buyer, key: price, background: true }
  - { action: advance, time: 1s }
  - { action: write, caller: Shop, key: price, value: $12 }
  - { action: invalidate, caller: Shop, key: price }
  - { action: advance, time: 1h }
  - { action: read, caller: Late buyer, key: price, expected_value: $12, expected_source: loader }
  - { action: advance, time: 7days }
  - { action: read, caller: Late buyer, key: price, expected_value: $12 }
assertions:
  - { name: The overtaken load is discarded, metric: stale-discards, value: 1 }
