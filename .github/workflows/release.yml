# Programs and packages for each system, as artifacts that a person looks at and publishes. docs/internals/release-manifest.md explains the keys and
# variables. Without a certificate of Microsoft or Apple, the systems warn about the packages: see installers/README.md.
# No job restores a cache, because another workflow could have written it.
name: release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
env:
  # Overrides rust-toolchain.toml, so that a signer can build the same bytes later.
  RUSTUP_TOOLCHAIN: 1.95.0
  # Without these, the programs never look for updates.
  HEARTH_UPDATE_URL: ${{ vars.HEARTH_UPDATE_URL }}
  HEARTH_UPDATE_KEYS: ${{ vars.HEARTH_UPDATE_KEYS }}
jobs:
  # Who may read a file, which process has a folder, and where passwords are kept differ from system to system. Linux is tested by .ci/run.
  tests:
    strategy:
      fail-fast: false
      matrix:
        system: [windows-latest, macos-latest]
    runs-on: ${{ matrix.system }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup toolchain install ${{ env.RUSTUP_TOOLCHAIN }} --profile minimal --no-self-update
      - run: cargo test --locked --package hearth-signer --package hearth-slashing --package hearth-cluster --package hearth-setup --package hearth-history --package hearth-keystore --package hearth-home --package hearth-runtime --package hearth-monitor --package hearth-ssv-owner --package hearth-obol-node --package hearth-node --package hearth-app
  linux:
    needs: tests
    strategy:
      fail-fast: false
      matrix:
        include:
          - { processor: x86_64, runner: ubuntu-latest }
          - { processor: aarch64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    # The oldest Debian that is supported: what is built here runs on everything newer.
    container: rust:1.95.0-bookworm
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # The package of Debian 12 is too old for the screens.
      - uses: actions/setup-node@v7
        with:
          node-version: 22
          package-manager-cache: false
      - run: cargo xtask bundle
      - run: installers/linux/try-out.sh target/packages/hearth_*.deb
      # The command line alone, built from the repository's address.
      - run: |
          cargo install --locked --git "https://github.com/${{ github.repository }}" --rev "${{ github.sha }}" --root /tmp/outside hearth-cli
          cd / && /tmp/outside/bin/hearth demo --slots 8 --json
      - run: |
          mkdir -p release/linux-${{ matrix.processor }}
          cp target/packages/*.deb target/packages/*.rpm target/release/hearth target/release/hearth-app release/linux-${{ matrix.processor }}/
      - uses: actions/upload-artifact@v7
        with:
          name: linux-${{ matrix.processor }}
          path: release
          if-no-files-found: error
  windows:
    runs-on: windows-latest
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup toolchain install ${{ env.RUSTUP_TOOLCHAIN }} --profile minimal --no-self-update
      - uses: actions/setup-node@v7
        with:
          node-version: 22
          package-manager-cache: false
      # The newest image of GitHub lacks NSIS.
      - run: choco install nsis --yes --no-progress
      # The same steps as on Linux with Wine, and file permissions. Installs, updates and removes a development build.
      - run: cargo xtask windows --installer
      - run: cargo test --locked --package hearth-app --bins -- --ignored programs_have_no_console_window
      - run: "cargo test --locked --package hearth-api --lib -- --ignored local::"
      - run: cargo xtask bundle --windows
        env:
          HEARTH_AUTHENTICODE: ${{ vars.HEARTH_AUTHENTICODE }}
      - run: powershell -ExecutionPolicy Bypass -File installers/windows/try-out.ps1
      - run: powershell -ExecutionPolicy Bypass -File installers/windows/try-paths.ps1
      - run: powershell -ExecutionPolicy Bypass -File installers/windows/try-service.ps1
      - run: mkdir -p release/windows-x86_64 && cp target/packages/*.exe release/windows-x86_64/
        shell: bash
      - uses: actions/upload-artifact@v7
        with:
          name: windows
          path: release
          if-no-files-found: error
  macos-programs:
    needs: tests
    runs-on: macos-latest
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup toolchain install ${{ env.RUSTUP_TOOLCHAIN }} --profile minimal --no-self-update
      - uses: actions/setup-node@v7
        with:
          node-version: 22
          package-manager-cache: false
      - run: npm ci && npm run build
        working-directory: ui
      - run: cargo build --release --locked --package hearth-cli --package hearth-app
        env:
          HEARTH_SIGNED: ${{ vars.APPLE_SIGNING_IDENTITY && '1' }}
      - run: cargo test --locked --package hearth-app --bins -- --ignored client_stops_in_time
        env:
          HEARTH_PROGRAM: ${{ github.workspace }}/target/release/hearth
      # An artifact keeps no file modes.
      - run: tar -cf programs.tar target/release/hearth target/release/hearth-app ui/dist
      - uses: actions/upload-artifact@v7
        with:
          name: unsigned-programs
          path: programs.tar
          if-no-files-found: error
  # On another machine, so that no build script of a library meets the certificate.
  macos:
    needs: macos-programs
    runs-on: macos-latest
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup toolchain install ${{ env.RUSTUP_TOOLCHAIN }} --profile minimal --no-self-update
      - uses: actions/setup-node@v7
        with:
          node-version: 22
          package-manager-cache: false
      - uses: actions/download-artifact@v8
        with:
          name: unsigned-programs
      - run: tar -xf programs.tar target/release/hearth target/release/hearth-app ui/dist
      - run: installers/macos/bundle.sh
        env:
          APPLE_SIGNING_IDENTITY: ${{ vars.APPLE_SIGNING_IDENTITY }}
          APPLE_CERTIFICATE: ${{ secrets.APPLE_CERTIFICATE }}
          APPLE_CERTIFICATE_PASSWORD: ${{ secrets.APPLE_CERTIFICATE_PASSWORD }}
          APPLE_ID: ${{ secrets.APPLE_ID }}
          APPLE_PASSWORD: ${{ secrets.APPLE_PASSWORD }}
          APPLE_TEAM_ID: ${{ secrets.APPLE_TEAM_ID }}
      - run: installers/macos/try-out.sh target/release/bundle/dmg/*.dmg
      - run: installers/macos/try-service.sh
      - run: |
          folder="release/macos-$(uname -m | sed s/arm64/aarch64/)"
          mkdir -p "$folder" && cp target/release/bundle/dmg/*.dmg "$folder/"
      - uses: actions/upload-artifact@v7
        with:
          name: macos
          path: release
          if-no-files-found: error
  release:
    needs: [linux, windows, macos]
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup toolchain install ${{ env.RUSTUP_TOOLCHAIN }} --profile minimal --no-self-update
      - uses: actions/download-artifact@v8
        with:
          pattern: "{linux-*,windows,macos}"
          path: packages
          merge-multiple: true
      # The signers check and sign this artifact on their own computers.
      - run: cargo xtask release packages
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: packages
          if-no-files-found: error
