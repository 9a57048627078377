# The checks of a pull request: the parts of .ci/run in parallel, tests on arm64, Windows and macOS, and the rules for dependencies.
name: checks
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: checks-${{ github.ref }}
  # A canceled run writes no cache.
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
env:
  # Overrides rust-toolchain.toml, so that the lints of a new compiler fail no check.
  RUSTUP_TOOLCHAIN: 1.100.1
jobs:
  tests:
    name: ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { part: everyday, cache: crates }
          - { part: searches, cache: crates }
          - { part: lints, cache: lints }
          - { part: crates, cache: crates }
          - { part: processes, cache: processes }
          - { part: window, cache: window }
          - { part: lodestar, cache: processes }
    uses: ./.github/workflows/tests.yml
    with:
      part: ${{ matrix.part }}
      cache: ${{ matrix.cache }}
  arm64-searches:
    uses: ./.github/workflows/tests.yml
    with:
      part: searches
      cache: everyday
      runner: ubuntu-24.04-arm
  # A real processor and kernel. QEMU shows neither the signer's limits nor the order in which arm64 writes to memory.
  arm64:
    uses: ./.github/workflows/tests.yml
    with:
      part: everyday
      cache: everyday
      runner: ubuntu-24.04-arm
      demo: true
  # Paths, file permissions, locks and sockets differ from system to system.
  other-systems:
    strategy:
      fail-fast: false
      matrix:
        system: [windows-2025, macos-26]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 120
    env:
      # The seeded searches don't depend on the system, and the Linux jobs run all their seeds.
      HEARTH_SEED_SPLIT: first
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
        with:
          cache: other-systems
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
      - name: Build the screens
        run: npm ci && npm run build
        working-directory: ui
      # Many tests of the excluded packages need Linux.
      - name: Build and test the node and the app
        run: cargo test --locked --no-fail-fast --workspace --exclude hearth-tests --exclude hearth-soak --exclude "xtask*"
      # `cargo test` has built this binary for the command line's tests.
      - name: Run a cluster of four nodes
        if: ${{ !cancelled() }}
        run: target/debug/hearth demo --slots 12
        shell: bash
  # The part `lints` covers neither the benchmarks nor the links of the documentation.
  documentation:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container: rust:1.100.1-bookworm
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
        with:
          cache: documentation
      - run: apt-get update && apt-get install --yes --no-install-recommends libwebkit2gtk-4.1-dev
        env:
          DEBIAN_FRONTEND: noninteractive
      - run: cargo clippy --locked --workspace --all-targets --features hearth-tests/unknown-peers-bench -- --deny warnings
      # With --examples, so that the libraries have the features of all programs.
      - run: RUSTDOCFLAGS="--deny warnings" cargo doc --locked --workspace --no-deps --lib --bins --examples
  dependencies:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: EmbarkStudios/cargo-deny-action@91bf2b620e09e18d6eb78b92e7861937469acedb # v2.0.17
        with:
          rust-version: ${{ env.RUSTUP_TOOLCHAIN }}
          command: check bans licenses sources
