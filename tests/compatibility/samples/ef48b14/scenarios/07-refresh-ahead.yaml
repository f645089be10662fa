name: Refresh ahead
about: >-
  A popular entry need never expire. With `refresh_ahead`, a hit in the last ten seconds of the minute starts
  a load in the background, and the new value is there before the old one ends. Nobody waits, and no answer is
  older than its time to live. An entry that nobody reads is not refreshed, so it costs the source nothing.
setup:
  rows: { rate: "1.08" }
  load_time: 1s
  options: { ttl: 1m, refresh_ahead: 10s }
steps:
  - { name: The first read waits, action: read, caller: Trader, key: rate }
  - { name: A late hit renews the entry, action: advance, time: 54s }
  - { action: read, caller: Trader, key: rate, expected_source: cache }
  - { action: advance, time: 20s }
  - { action: read, caller: Trader, key: rate, expected_source: cache }
  - { name: Without readers it expires, action: advance, time: 5m }
  - { action: read, caller: Trader, key: rate, expected_source: loader }
assertions:
  - { name: One load runs in the background, metric: refreshes, value: 1 }
