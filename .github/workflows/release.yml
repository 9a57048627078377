# Turns a version tag into a draft release. Run by hand on a branch, it stops before the draft. See installers/README.md.
#
# - Each system is built, optionally signed, and installed on its own. The draft gets those that succeed.
# - A job with a secret or write access compiles nothing, and runs nothing that was built.
# - No job restores a cache, because another workflow could have written it.
name: release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
concurrency: release-${{ github.ref }}
env:
  # Overrides rust-toolchain.toml, so that a signer can build the same bytes later.
  RUSTUP_TOOLCHAIN: 1.100.1
  # The publisher's other values are in installers/publisher.env.
  HEARTH_REPOSITORY: https://github.com/${{ github.repository }}
jobs:
  check:
    runs-on: ubuntu-24.04
    outputs:
      version: ${{ steps.check.outputs.version }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: rustup toolchain install ${{ env.RUSTUP_TOOLCHAIN }} --profile minimal --no-self-update
      - name: Compare the tag with the version
        id: check
        run: |
          version=$(cargo --locked xtask release --check ${TAG:+--tag "$TAG"}) || { echo "$version"; exit 1; }
          echo "version=$version" >>"$GITHUB_OUTPUT"
        env:
          TAG: ${{ github.ref_type == 'tag' && github.ref_name || '' }}

  linux:
    needs: check
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # A newer system would raise the glibc version that the binaries need.
    container:
      image: rust:1.100.1-bookworm
      # Reaps the node after the app has detached it.
      options: --init
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - run: cargo --locked xtask bundle
      - run: installers/linux/try-out.sh target/packages/hearth_*.deb
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: assets-linux-${{ runner.arch }}
          path: target/packages
          if-no-files-found: error
          overwrite: true

  windows-build:
    needs: check
    runs-on: windows-2025
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: rustup toolchain install ${{ env.RUSTUP_TOOLCHAIN }} --profile minimal --no-self-update
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - run: choco install nsis --yes --no-progress
      - run: cargo --locked xtask bundle --windows
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: windows-unsigned
          path: target/packages
          if-no-files-found: error
          overwrite: true
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: windows-files
          path: target/windows-installer
          if-no-files-found: error
          overwrite: true

  windows-sign:
    needs: [check, windows-build]
    if: vars.HEARTH_AUTHENTICODE != ''
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: sudo apt-get update && sudo apt-get install --yes nsis
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: windows-files
          path: target/windows-installer
      - run: installers/windows/sign.sh "$VERSION" target/windows-installer target/packages
        env:
          VERSION: ${{ needs.check.outputs.version }}
          HEARTH_AUTHENTICODE: ${{ vars.HEARTH_AUTHENTICODE }}
          HEARTH_AUTHENTICODE_SECRET: ${{ secrets.HEARTH_AUTHENTICODE_SECRET }}
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: windows-signed
          path: target/packages
          if-no-files-found: error
          overwrite: true

  windows-install:
    needs: [windows-build, windows-sign]
    # Signing may be skipped. If it fails, the unsigned installer doesn't take its place.
    if: ${{ !cancelled() && needs.windows-build.result == 'success' && needs.windows-sign.result != 'failure' }}
    runs-on: windows-2025
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: ${{ needs.windows-sign.result == 'skipped' && 'windows-unsigned' || 'windows-signed' }}
          path: target/packages
      - run: powershell -ExecutionPolicy Bypass -File installers/windows/try-out.ps1
      - run: powershell -ExecutionPolicy Bypass -File installers/windows/try-paths.ps1
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: assets-windows
          path: target/packages
          if-no-files-found: error
          overwrite: true
      # The service is optional, so a failure marks the run without holding back the package.
      - run: powershell -ExecutionPolicy Bypass -File installers/windows/try-service.ps1

  macos-build:
    needs: check
    runs-on: macos-26
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: rustup toolchain install ${{ env.RUSTUP_TOOLCHAIN }} --profile minimal --no-self-update
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - run: npm ci && npm run build
        working-directory: ui
      - run: cargo build --release --locked --package hearth-cli --package hearth-app
        env:
          HEARTH_SIGNED: ${{ vars.APPLE_SIGNING_IDENTITY && '1' }}
          # As in installers/bundle.json. C libraries would otherwise target the runner's version.
          MACOSX_DEPLOYMENT_TARGET: "12.0"
      - run: cargo --locked xtask documents target/release/documents --hearth target/release/hearth
      # An artifact keeps no file modes.
      - run: tar -cf macos.tar target/release/{hearth,hearth-app,documents} ui/dist
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: macos-files
          path: macos.tar
          if-no-files-found: error
          overwrite: true

  # Without a certificate, the app gets an ad hoc signature.
  macos-sign:
    needs: macos-build
    runs-on: macos-26
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      # Tauri's bundler asks for the target and the workspace's metadata.
      - run: rustup toolchain install ${{ env.RUSTUP_TOOLCHAIN }} --profile minimal --no-self-update
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: macos-files
          path: target/download
      - run: tar -xf target/download/macos.tar target/release/{hearth,hearth-app,documents} ui/dist
      - run: installers/macos/bundle.sh
        env:
          APPLE_SIGNING_IDENTITY: ${{ vars.APPLE_SIGNING_IDENTITY }}
          APPLE_CERTIFICATE: ${{ secrets.APPLE_CERTIFICATE }}
          APPLE_CERTIFICATE_PASSWORD: ${{ secrets.APPLE_CERTIFICATE_PASSWORD }}
          APPLE_ID: ${{ secrets.APPLE_ID }}
          APPLE_PASSWORD: ${{ secrets.APPLE_PASSWORD }}
          APPLE_TEAM_ID: ${{ secrets.APPLE_TEAM_ID }}
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: macos-signed
          path: target/release/bundle/dmg/*.dmg
          if-no-files-found: error
          overwrite: true

  macos-install:
    needs: macos-sign
    runs-on: macos-26
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: macos-signed
          path: target/packages
      - run: installers/macos/try-out.sh target/packages/*.dmg
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: assets-macos
          path: target/packages
          if-no-files-found: error
          overwrite: true
      # The service is optional, so a failure marks the run without holding back the package.
      - run: installers/macos/try-service.sh

  # These two jobs test development builds beyond checks.yml. A failure marks the run, but holds back no package.
  windows-tests:
    needs: check
    runs-on: windows-2025
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: rustup toolchain install ${{ env.RUSTUP_TOOLCHAIN }} --profile minimal --no-self-update
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - run: choco install nsis --yes --no-progress
      # For the installer's license notices.
      - run: npm ci
        working-directory: ui
      - run: cargo --locked xtask windows --installer
      - run: cargo test --locked --package hearth-app --bins -- --ignored programs_have_no_console_window
      - run: "cargo test --locked --package hearth-api --lib -- --ignored local::"

  macos-tests:
    needs: check
    runs-on: macos-26
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: rustup toolchain install ${{ env.RUSTUP_TOOLCHAIN }} --profile minimal --no-self-update
      - run: cargo build --locked --package hearth-cli
      - run: cargo test --locked --package hearth-app --bins -- --ignored client_stops_in_time
        env:
          HEARTH_PROGRAM: ${{ github.workspace }}/target/debug/hearth

  assemble:
    needs: [check, linux, windows-install, macos-install]
    if: ${{ !cancelled() && needs.check.result == 'success' }}
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: rustup toolchain install ${{ env.RUSTUP_TOOLCHAIN }} --profile minimal --no-self-update
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: assets-*
          path: target/draft/assets
          merge-multiple: true
      - run: cargo --locked xtask release target/draft/assets --notes target/draft/notes.md
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: release
          path: target/draft
          if-no-files-found: error
          overwrite: true

  draft:
    needs: assemble
    if: ${{ !cancelled() && needs.assemble.result == 'success' && github.ref_type == 'tag' }}
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: target/draft
      - run: sha256sum --check --strict SHA256SUMS
        working-directory: target/draft/assets
      # In a private repository, attestations need GitHub Enterprise Cloud.
      - if: ${{ !github.event.repository.private }}
        uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-path: target/draft/assets/*
      - run: installers/draft-release.sh "$GITHUB_REF_NAME" target/draft/assets target/draft/notes.md
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
