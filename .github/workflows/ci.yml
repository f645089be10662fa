name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

env:
  # The minimum version. The expected errors of the compiler and its JSON are those of this one.
  RUSTUP_TOOLCHAIN: "1.100"

jobs:
  linux:
    strategy:
      fail-fast: false
      matrix:
        part: [lints, features, tests]
    name: ${{ matrix.part }}
    runs-on: ubuntu-24.04
    # Debian has the servers and the browser as packages, and the tests install them as root.
    container:
      image: rust:1.100-bookworm
      options: --init
    # Room for a cold run of all parts on two cores. CONTRIBUTING.md has its time.
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          # The figures of the previous release come from git.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - uses: taiki-e/install-action@v2
        with:
          tool: cargo-nextest
      - run: git config --global --add safe.directory "$PWD" && apt-get update
      # Only `main` saves its dependencies, so that pull requests do not evict them.
      - uses: Swatinem/rust-cache@v2
        with:
          key: ${{ matrix.part }}
          save-if: ${{ github.ref == 'refs/heads/main' }}
      - run: .ci/run --install ${{ matrix.part }}

  stable:
    name: with current stable Rust
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    env:
      RUSTUP_TOOLCHAIN: stable
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install stable --profile minimal
      - uses: Swatinem/rust-cache@v2
        with:
          save-if: ${{ github.ref == 'refs/heads/main' }}
      - run: cargo check --locked --all-features --workspace --lib --exclude hydracache-examples --exclude hydracache-system-tests
      # Many shells export this variable, so the README's tests must pass with it.
      - run: RUST_BACKTRACE=1 cargo xtask test --quick
      - run: cargo test --locked --package hydracache-ui-tests
      # A new compiler must not warn about generated code.
      - run: .ci/check-packages readme

  other-systems:
    strategy:
      fail-fast: false
      matrix:
        system: [macos-latest, windows-latest]
    name: on ${{ matrix.system }}
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install 1.100 --profile minimal
      - uses: Swatinem/rust-cache@v2
        with:
          save-if: ${{ github.ref == 'refs/heads/main' }}
      # raft brings no `protoc` for macOS on ARM, and needs version 3.
      - if: runner.os == 'macOS'
        uses: arduino/setup-protoc@v1
        with:
          version: "3.x"
          repo-token: ${{ secrets.GITHUB_TOKEN }}
      - run: cargo check --locked --all-features --workspace --lib --exclude hydracache-examples --exclude hydracache-system-tests
      - run: cargo test --locked --package hydracache-platforms
      # A library must link, and must not have the build id of the program that loads it.
      - run: cargo build --locked --package hydracache-platforms --examples
      - run: python tests/platforms/plugin/host.py target/debug/examples
