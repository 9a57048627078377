# Checks whose result changes without a commit: tests with new seeds, and advisories of dependencies.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  # Each run has its own 100,000 seeds. A repeated job keeps them.
  FIRST_SEED: ${{ github.run_number }}00000
jobs:
  simulations:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { tests: -p hearth-tests --test simulation, seeds: 200 }
          - { tests: -p hearth-qbft --test it simulation, seeds: 10000 }
          - { tests: -p hearth-slashing --test forgetful, seeds: 10000 }
          - { tests: -p hearth-obol --test it change, seeds: 500 }
    runs-on: ubuntu-latest
    container: rust:1.95-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: |
          export HEARTH_SEEDS="$FIRST_SEED..$((FIRST_SEED + ${{ matrix.seeds }}))"
          echo "To repeat: \`HEARTH_SEEDS=$HEARTH_SEEDS cargo test --release ${{ matrix.tests }}\`" | tee -a "$GITHUB_STEP_SUMMARY"
          cargo test --locked --release ${{ matrix.tests }}
  # Most crates have tests with random input, so this runs the whole test command, as checks.yml does.
  properties:
    runs-on: ubuntu-latest
    container:
      image: rust:1.95-bookworm
      options: --privileged
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: |
          echo "To repeat: \`PROPTEST_RNG_SEED=$FIRST_SEED cargo xtask test\`" | tee -a "$GITHUB_STEP_SUMMARY"
          PROPTEST_RNG_SEED="$FIRST_SEED" HEARTH_COMPLETE='' .ci/run
  advisories:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          command: check advisories
