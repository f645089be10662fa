name: Soak

on:
  schedule:
    - cron: "17 3 * * 0"
  workflow_dispatch:

permissions:
  contents: read

env:
  RUSTUP_TOOLCHAIN: "1.100"
  # As in `.ci/run`.
  CARGO_INCREMENTAL: "0"
  CARGO_PROFILE_DEV_DEBUG: "false"
  HYDRACACHE_TEST_ALL_SERVERS: "1"
  # These races run longer than `--times` would make them. Each run simulates seeds of its own.
  HYDRACACHE_COMMITS: "20000"
  HYDRACACHE_PRESSURE_READS: "1000000"
  HYDRACACHE_TIER_READS: "5000000"
  HYDRACACHE_SEED: ${{ github.run_number }}000000

jobs:
  # Not in CI, where a new advisory would fail an unrelated change.
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install 1.100 --profile minimal
      - uses: taiki-e/install-action@v2
        with:
          tool: cargo-deny@0.19
      - run: cargo deny check advisories

  soak:
    strategy:
      fail-fast: false
      matrix:
        part: [features, core, quick, packages, platforms, editor, engine, models, simulator, cluster, tiers, databases, drivers, check, upgrade, speed, benchmarks]
    name: ${{ matrix.part }}
    runs-on: ubuntu-24.04
    container:
      image: rust:1.100-bookworm
      options: --init
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v4
        with:
          # The previous release comes from git.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$PWD" && apt-get update && rustup component add clippy
      # The part `quick` has the simulations too, but does not optimise them.
      - if: matrix.part == 'simulator'
        run: echo HYDRACACHE_SIMULATIONS=1000000 >> "$GITHUB_ENV"
      - run: cargo xtask soak --install --times 10 ${{ matrix.part }}
