name: Stale while revalidate
about: >-
  An old answer now can be better than a new one later. An entry has a time to live (`ttl`); after that it is
  stale, and the next caller normally waits for a load. With `stale_while_revalidate` that caller gets the
  stale value at once, and the cache loads in the background. Use it for weather, not for account balances.
  It never brings back a value that was invalidated.
setup:
  rows: { weather: Rain }
  load_time: 1s
  options: { ttl: 1h, stale_while_revalidate: 10m }
steps:
  - { name: The first reader waits, action: read, caller: Reader, key: weather }
  - { action: write, caller: Station, key: weather, value: Sun }
  - { name: After the hour nobody waits, action: advance, time: 61m }
  - { action: read, caller: Reader, key: weather, expected_value: Rain, expected_source: stale }
  - { action: advance, time: 2s }
  - { action: read, caller: Reader, key: weather, expected_value: Sun, expected_source: cache }
  - { name: An invalidation is final, action: invalidate, caller: Station, key: weather }
  - { action: read, caller: Reader, key: weather, expected_source: loader }
assertions:
  - { name: One answer is stale, metric: stale-served, value: 1 }
