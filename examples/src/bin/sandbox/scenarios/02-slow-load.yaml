name: A slow load against an invalidation
about: >-
  The price changes while an answer with the old price is on its way. The shop does the right thing: it
  invalidates, which tells the cache to forget the price. But there is nothing to forget yet. Hand-written
  code then stores the late answer, and nobody will invalidate it again: the old price stays for good.
  HydraCache remembers the invalidation and throws the late answer away. That costs one more load, and the
  next buyer sees the right price.
setup:
  rows: { price: $10 }
  load_time: 2s
steps:
  - name: "By hand: the slow load wins"
    action: read
    via: hand
    caller: Early buyer
    key: price
    background: true
  - { action: write, caller: Shop, key: price, value: $12 }
  - { action: invalidate, caller: Shop, key: price }
  - { action: advance, time: 1h }
  - { action: read, via: hand, caller: Late buyer, key: price, expected_value: $10 }

  - { name: "With HydraCache: the invalidation wins", action: flush, caller: Shop }
  - { action: read, caller: Early buyer, key: price, background: true }
  - { action: write, caller: Shop, key: price, value: $15 }
  - { action: invalidate, caller: Shop, key: price }
  - { action: wait }
  - { action: read, caller: Late buyer, key: price, expected_value: $15, expected_source: loader }
assertions:
  - { name: The overtaken load is thrown away, metric: stale-discards, value: 1 }
