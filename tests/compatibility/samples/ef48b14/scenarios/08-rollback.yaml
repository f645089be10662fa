name: A transaction that rolls back
about: >-
  When should a transaction invalidate? If it did so at once, a reader would load the old row again before the
  commit, and that would stay in the cache. So the transaction only notes what to invalidate, and does it
  after the commit. A rollback changes nothing, and the cache keeps its entry. The source here is SQLite.
setup:
  database: sqlite-file
  rows: { balance: $100 }
steps:
  - { name: The first read, action: read, caller: Customer, key: balance }
  - { name: Rolled back, action: begin, caller: Bank }
  - { action: write, caller: Bank, key: balance, value: $0 }
  - { action: invalidate, caller: Bank, key: balance }
  - { action: rollback, caller: Bank }
  - { action: read, caller: Customer, key: balance, expected_value: $100, expected_source: cache }
  - { name: Committed, action: begin, caller: Bank }
  - { action: write, caller: Bank, key: balance, value: $80 }
  - { action: invalidate, caller: Bank, key: balance }
  - { action: read, caller: Customer, key: balance, expected_value: $100, expected_source: cache }
  - { action: commit, caller: Bank }
  - { action: read, caller: Customer, key: balance, expected_value: $80, expected_source: loader }
assertions:
  - { name: Only the commit causes another load, metric: loader-calls, value: 2 }
