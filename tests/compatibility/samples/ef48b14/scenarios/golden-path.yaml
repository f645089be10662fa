name: golden-path
about: A load, a hit, a change that the cache does not notice, and the invalidation that tells it.
reset: true
steps:
  - { action: load-user, id: 42, expected_source: loader }
  - { action: load-user, id: 42, expected_source: cache }
  - { action: upsert-user, id: 42, value: Grace }
  - { action: load-user, id: 42, expected_value: Ada }
  - { action: invalidate-user, id: 42 }
  - { action: load-user, id: 42, expected_value: Grace, expected_source: loader }
