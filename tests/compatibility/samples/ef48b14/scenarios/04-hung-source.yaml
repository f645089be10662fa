name: A hung source
about: >-
  The database accepts questions and answers none. That is worse than an error, because callers pile up.
  `load_timeout` turns the silence into an error after two seconds. `stale_on_error` then answers with the
  expired value, if there is one: an old stock level is better than no shop. A key that was never loaded has
  nothing to fall back on.
setup:
  rows: { stock: Plenty, reviews: Great }
  load_time: 100ms
  options: { ttl: 1m, load_timeout: 2s, stale_on_error: 1h }
steps:
  - { name: All is well, action: read, caller: Buyer, key: stock }
  - { action: advance, time: 2m }
  - { name: The source hangs, action: hang }
  - { action: read, caller: Buyer, key: stock, expected_value: Plenty, expected_source: stale }
  - { action: read, caller: Critic, key: reviews, expected_error: took longer than its limit }
  - { name: It is back, action: recover }
  - { action: read, caller: Critic, key: reviews, expected_value: Great }
assertions:
  - { name: Both hung loads are given up, metric: load-timeouts, value: 2 }
