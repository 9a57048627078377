name: prepare
description: Installs the compiler that RUSTUP_TOOLCHAIN names, and restores the built libraries. Not for a release.
inputs:
  cache:
    description: Name of the cache.
    required: true
  save:
    description: Whether this job writes the cache. One job for each name does.
    default: "true"
runs:
  using: composite
  steps:
    # In a container, the checkout belongs to another user.
    - if: runner.os == 'Linux'
      run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      shell: bash
    # The image of Rust lacks both components, and RUSTUP_TOOLCHAIN also overrides the list in rust-toolchain.toml.
    - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt --no-self-update
      shell: bash
    # A repository has 10 GB for caches. So they have only external libraries, and only `main` writes them.
    - uses: Swatinem/rust-cache@6323deb102c322ba6fcbdcafc7e3dddab59af2b6 # v2.9.2
      with:
        shared-key: ${{ inputs.cache }}
        save-if: ${{ inputs.save == 'true' && github.ref == 'refs/heads/main' }}
        cache-bin: false
