# Checks whose result changes without a commit: tests with new seeds, releases of Ethereum clients, and advisories of dependencies.
# Each run has its own 100,000 seeds. A repeated job keeps them.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  RUSTUP_TOOLCHAIN: 1.100.1
jobs:
  # Without a cache, because its release builds would displace the caches of checks.yml.
  simulations:
    strategy:
      fail-fast: false
      matrix:
        # tests/tidy/workflows.rs compares these rows with the callers of `hearth_testkit::seeds`.
        include:
          - { tests: -p hearth-tests --test simulation, seeds: 200 }
          - { tests: -p hearth-qbft --test it simulation, seeds: 10000 }
          - { tests: -p hearth-slashing --test forgetful, seeds: 10000 }
          - { tests: -p hearth-obol --test it change, seeds: 500 }
          - { tests: -p hearth-ssv-owner --lib link::tests::dishonest, seeds: 20000 }
          - { tests: -p hearth-ssv-duties --test ssv_duties liar, seeds: 200 }
          - { tests: -p hearth-ssv-duties --test ssv_duties bad_days, seeds: 1000 }
          - { tests: -p hearth-ssv-duties --test ssv_duties doppelganger, seeds: 200 }
          - { tests: -p hearth-ssv-duties --test ssv_duties status, seeds: 200 }
          - { tests: -p hearth-ssv-duties --test ssv_duties silent_leader, seeds: 200 }
          - { tests: -p hearth-ssv-duties --test ssv_duties block_requests, seeds: 200 }
          - { tests: -p hearth-ssv-duties --test ssv_duties returning, seeds: 50 }
          - { tests: -p hearth-ssv-duties --test ssv_duties preferences, seeds: 200 }
          - { tests: -p hearth-ssv-duties --test ssv_duties bids, seeds: 50 }
          - { tests: -p hearth-shared-stake --test it search, seeds: 10000 }
          - { tests: -p hearth-beacon --test it log_scanner, seeds: 10000 }
          - { tests: -p hearth-beacon --lib attestation_data::tests, seeds: 10000 }
          - { tests: -p hearth-history --lib chain_search::search::payload_tests, seeds: 10000 }
          - { tests: -p hearth-ssv-duties --test ssv_duties proposals, seeds: 20 }
          - { tests: -p hearth-ssv-duties --test ssv_duties heze, seeds: 200 }
          - { tests: -p hearth-xmss --test official, seeds: 1000 }
          - { tests: -p hearth-signer-process --test it search, seeds: 1000 }
          - { tests: -p hearth-obol-node --lib splits::transfer::tests, seeds: 10000 }
    runs-on: ubuntu-24.04
    container: rust:1.100.1-bookworm
    env:
      FIRST_SEED: ${{ github.run_number }}00000
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - if: contains(matrix.tests, 'hearth-xmss')
        run: apt-get update && apt-get install -y --no-install-recommends python3-pip
      - run: |
          export HEARTH_SEEDS="$FIRST_SEED..$((FIRST_SEED + ${{ matrix.seeds }}))"
          echo "To repeat: \`HEARTH_SEEDS=$HEARTH_SEEDS cargo test --release ${{ matrix.tests }}\`" | tee -a "$GITHUB_STEP_SUMMARY"
          cargo test --locked --release ${{ matrix.tests }}
  # The parts of .ci/run that have tests with random input.
  properties:
    strategy:
      fail-fast: false
      matrix:
        part: [everyday, searches, crates]
    uses: ./.github/workflows/tests.yml
    with:
      part: ${{ matrix.part }}
      cache: crates
      seed: ${{ format('{0}00000', github.run_number) }}
  # Finds, downloads, proves and test-starts each maker's newest release, with the code of a node.
  # It runs foreign programs, so it has no secret and saves no cache.
  clients:
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-24.04, ubuntu-24.04-arm, windows-2025, macos-26]
    runs-on: ${{ matrix.system }}
    # It may wait an hour for GitHub's rate limit.
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
        with:
          cache: other-systems
          save: "false"
      - run: cargo xtask catalogue --only-this-system --out target/newest-clients
  # `cargo install --git`, from the checkout's own URL, which also works in a private repository.
  install:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0
      - run: rustup toolchain install ${{ env.RUSTUP_TOOLCHAIN }} --profile minimal --no-self-update
      - working-directory: ${{ runner.temp }}
        run: |
          cargo install --locked --git "file://$GITHUB_WORKSPACE" --root installed hearth-cli
          installed/bin/hearth demo --slots 8 --json
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: EmbarkStudios/cargo-deny-action@91bf2b620e09e18d6eb78b92e7861937469acedb # v2.0.17
        with:
          rust-version: ${{ env.RUSTUP_TOOLCHAIN }}
          command: check advisories
