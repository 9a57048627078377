# One part of .ci/run on a fresh Debian, for checks.yml and nightly.yml.
name: tests
on:
  workflow_call:
    inputs:
      part:
        description: Argument of .ci/run.
        type: string
        required: true
      cache:
        description: Part whose cache this one reads. A part writes only its own.
        type: string
        required: true
      seed:
        description: Seed of the tests with random input, instead of the usual one.
        type: string
        default: ""
      runner:
        description: Kind of machine.
        type: string
        default: ubuntu-24.04
      demo:
        description: Whether the demo runs after the tests.
        type: boolean
        default: false
permissions:
  contents: read
env:
  RUSTUP_TOOLCHAIN: 1.100.1
  # Recorded and computed vectors have no download.
  HEARTH_SKIP_MISSING_VECTORS: 1
jobs:
  run:
    runs-on: ${{ inputs.runner }}
    timeout-minutes: 120
    container:
      image: rust:1.100.1-bookworm
      # Tests make network namespaces, and wait for the end of orphaned processes. Browsers need shared memory.
      options: --privileged --init --shm-size=2g
      volumes:
        - /usr/local/lib/android:/unused/android
        - /usr/share/dotnet:/unused/dotnet
    steps:
      # GitHub promises only 14 GB of free space.
      - name: Delete unused tools of the runner
        run: find /unused -mindepth 2 -delete && df -h .
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
        with:
          cache: ${{ inputs.cache }}
          save: ${{ inputs.cache == inputs.part }}
      # The package of Debian 12 is too old. The everyday tests must pass without Node.js.
      - if: inputs.part != 'everyday'
        uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
      - name: Download the published test vectors
        run: |
          .ci/vectors "$RUNNER_TEMP/vectors"
          echo "HEARTH_VECTORS=$RUNNER_TEMP/vectors" >>"$GITHUB_ENV"
      - name: .ci/run ${{ inputs.part }}
        env:
          PART: ${{ inputs.part }}
          SEED: ${{ inputs.seed }}
        run: |
          if [ -n "$SEED" ]; then
            export PROPTEST_RNG_SEED="$SEED"
            echo "To repeat: \`PROPTEST_RNG_SEED=$SEED .ci/run $PART\`" | tee -a "$GITHUB_STEP_SUMMARY"
          fi
          .ci/run "$PART"
      - if: inputs.demo
        run: cargo --locked xtask run -- --slots 12
        env:
          # As in .ci/run, so that nothing is built again.
          CARGO_INCREMENTAL: 0
      - if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: output-${{ inputs.part }}-${{ runner.arch }}-${{ github.run_attempt }}
          path: target/tests
          if-no-files-found: ignore
          retention-days: 7
