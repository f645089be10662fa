name: A forgotten key argument
about: >-
  A French reader is greeted in English. A cache knows an answer only by its key, so everything that changes
  the answer must be part of the key. Here the language is missing, and whoever comes first decides for all.
  With a user's id in place of the language, this leaks private data. That is why `#[cached]` puts every
  argument into the key unless you say otherwise.
setup:
  rows: { "greeting:en": Hello, "greeting:fr": Salut }
  load_time: 50ms
steps:
  - { name: The key lacks the language, action: read, caller: London, key: greeting, row: "greeting:en" }
  - { action: read, caller: Paris, key: greeting, row: "greeting:fr", expected_value: Hello }
  - { name: The key has the language, action: reset }
  - { action: read, caller: London, key: "greeting:en", expected_value: Hello }
  - { action: read, caller: Paris, key: "greeting:fr", expected_value: Salut }
assertions:
  - { name: The only hit is the wrong answer, metric: hits, value: 1 }
