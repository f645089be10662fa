name: A killed node returns without its old value
setup: { link: cluster, nodes: [a, b, c] }
steps:
  - { action: load-user, id: 42, node: c }
  - { action: kill, node: c }
  - { action: load-user, id: 42, node: c, expected_error: is not running }
  - { action: upsert-user, id: 42, value: Grace }
  - { action: invalidate-user, id: 42, node: a }
  - { action: start, node: c }
  - { action: load-user, id: 42, node: c, expected_value: Grace }
