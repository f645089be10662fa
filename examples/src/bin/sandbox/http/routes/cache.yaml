# Single steps on the cache of the profile. `route.rs` explains the fields.

- request: POST /demo/load/{id}
  summary: Read a user through the cache
  parameters: { id: 42 }
  scenario: &user { steps: [{ action: load-user, id: $id }] }
  answer: &read { value: /steps/0/value, source: /steps/0/source }

- request: POST /demo/users/{id}
  summary: Rename a user in the source, without telling the cache
  parameters: { id: 42, name: Grace }
  scenario: { steps: [{ action: upsert-user, id: $id, value: $name }] }

- request: POST /demo/invalidate/user/{id}
  summary: Invalidate a user
  parameters: { id: 42 }
  scenario: { steps: [{ action: invalidate-user, id: $id }] }

- request: POST /demo/cache/put
  summary: Store a value
  parameters: &entry { key: greeting, value: Hello, tags: [greetings], ttl_ms: 300000 }
  scenario:
    steps: [{ action: put, key: $key, value: $value, tags: $tags, options: { ttl: "${ttl_ms}ms" } }]

- request: POST /demo/cache/get
  summary: Read a value, without a load
  parameters: { key: greeting }
  scenario: { steps: [{ action: get, key: $key }] }
  answer: *read

- request: POST /demo/cache/get-or-load
  summary: Read a value, with a loader that returns `value`
  parameters: *entry
  scenario:
    steps: [{ action: read, key: $key, value: $value, tags: $tags, options: { ttl: "${ttl_ms}ms" } }]
  answer: *read

- request: POST /demo/cache/contains
  summary: Ask whether a key has a value
  parameters: { key: greeting }
  scenario: { steps: [{ action: contains, key: $key }] }
  answer: { contains: /steps/0/found }

- request: POST /demo/cache/remove
  summary: Remove a key
  parameters: { key: greeting }
  scenario: { steps: [{ action: invalidate, key: $key }] }
  answer: { removed: /steps/0/found }

- request: POST /demo/cache/invalidate-tag
  summary: Invalidate all entries with a tag
  parameters: { tag: greetings }
  scenario: { steps: [{ action: invalidate, tag: $tag }] }

- request: POST /demo/query/users/{id}/load
  summary: Read a user from the database of the profile
  parameters: { id: 42 }
  scenario: *user
  answer: *read

- request: POST /demo/query/products/{id}/load
  summary: Read a product
  parameters: { id: 100 }
  scenario: { steps: [{ action: read, key: "product:${id}", tags: ["product:${id}", products] }] }
  answer: *read

- request: POST /demo/query/orders/{id}/summary/load
  summary: Read the summary of an order
  parameters: { id: 5000 }
  scenario: { steps: [{ action: read, key: "order:${id}", tags: ["order:${id}", orders] }] }
  answer: *read

- request: POST /demo/typed/users/{id}/load
  summary: Read a user through a typed cache, which has keys of its own
  parameters: { id: 42 }
  scenario: { steps: [{ action: load-user, id: $id, via: typed }] }
  answer: *read

- request: POST /demo/functions/double/{input}
  summary: Call a cached function that needs no database
  parameters: { input: 21 }
  scenario: { steps: [{ action: read, key: "${input}", via: double }] }
  answer: *read
