name: Stampede
about: >-
  A hundred visitors want the same page at the same moment. A cache keeps answers in memory, so that the slow
  source behind it, usually a database, is asked less often. But while the first answer is on its way, the
  cache is still empty. Code that looks, loads and stores by hand sends all hundred to the source. HydraCache
  lets one of them load, and the others wait for that answer. This is called single-flight.
setup:
  rows: { headline: Rain }
  load_time: 200ms
steps:
  - { name: By hand, action: read, via: hand, caller: Visitor, callers: 100, key: headline }
  - { action: read, via: hand, caller: Latecomer, key: headline, expected_source: cache }
  - { action: count, metric: loader-calls, expected_value: "100" }
  - { name: With HydraCache, action: reset }
  - { action: read, caller: Visitor, callers: 100, key: headline, expected_value: Rain }
  - { action: read, caller: Latecomer, key: headline, expected_source: cache }
assertions:
  - { name: "100 loads by hand, and one with HydraCache", metric: loader-calls, value: 101 }
  - { name: 99 visitors share that load, metric: joins, value: 99 }
