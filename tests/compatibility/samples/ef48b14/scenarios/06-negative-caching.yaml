name: Negative caching
about: >-
  “Not found” is an answer too. If it were not cached, a crawler that follows a dead link would reach the
  database with each request. If it were cached for long, a new page would stay invisible. So `none_ttl` gives
  it a short life of its own: ten seconds here, against an hour for real values. Invalidating the key when the
  page is created closes even that gap.
setup:
  rows: {}
  load_time: 50ms
  options: { ttl: 1h, none_ttl: 10s }
steps:
  - { name: There is no such page, action: read, caller: Crawler, key: page, expected_missing: true }
  - { action: read, caller: Crawler, callers: 50, key: page, expected_source: cache }
  - { name: Now there is, action: write, caller: Author, key: page, value: News }
  - { action: read, caller: Reader, key: page, expected_missing: true }
  - { action: advance, time: 10s }
  - { action: read, caller: Reader, key: page, expected_value: News }
assertions:
  - { name: 53 reads need two loads, metric: loader-calls, value: 2 }
