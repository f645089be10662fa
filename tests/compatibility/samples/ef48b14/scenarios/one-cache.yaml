name: Each action that is exported as a call
setup:
  rows: { a: 'say "{hi}" \' }
  load_time: 10ms
  options: { ttl: 1h }
steps:
  - { name: "Two\nlines", action: read, key: a, callers: 3, repeat: 2, expected_value: 'say "{hi}" \' }
  - { action: count, metric: joins, expected_value: 2 }
  - { action: put, key: b, value: one, tags: [t] }
  - { action: contains, key: b, expected_value: "true" }
  - { action: invalidate, tag: t }
  - { action: get, key: b, expected_missing: true }
  - { action: reset }
  - { action: hang }
  - { action: read, key: a, background: true }
  - { action: write, key: a, value: new }
  - { action: invalidate, key: a }
  - { action: recover }
  - { action: wait }
  - &read { action: read, key: a, options: { stale_on_error: 1d }, expected_value: new }
  - { action: advance, time: 2h }
  - { action: slow, time: 1s }
  - { action: fail }
  - { <<: *read, expected_source: stale }
  - { action: flush }
  - { action: read, via: hand, key: a, expected_error: the source fails }
assertions:
  - { metric: stale-discards, value: 1 }
  - { metric: loader-calls, value: 5 }
