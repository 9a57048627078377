#!/bin/sh
# Packs the built programs into a disk image. For the release workflow, on macOS.
# It compiles nothing, so write the documents that bundle.json names first:
#   cargo xtask documents target/release/documents --hearth target/release/hearth
set -eu
cd "$(dirname "$0")/../../src-tauri"
# The bundler expects the node's program next to the app's, under the name of its target.
mkdir -p programs
cp ../target/release/hearth "programs/hearth-$(rustc -vV | sed -n 's/^host: //p')"

# The bundler signs and notarizes if these are set. It would take an empty value for a certificate.
missing=
for name in APPLE_SIGNING_IDENTITY APPLE_CERTIFICATE APPLE_CERTIFICATE_PASSWORD APPLE_ID APPLE_PASSWORD APPLE_TEAM_ID; do
  if [ -z "$(printenv "$name")" ]; then
    unset "$name"
    missing="$missing $name"
  fi
done
if [ -n "$missing" ]; then
  echo "macOS will warn about the app. To sign and notarize it, also set:$missing"
fi
if [ -z "${APPLE_SIGNING_IDENTITY:-}${APPLE_CERTIFICATE:-}" ]; then
  # A signature without an identity. Macs with an Apple processor open no downloaded app without any.
  export APPLE_SIGNING_IDENTITY=-
fi
# The bundler runs hdiutil but hides its errors, so this retries after any failure.
../installers/macos/retry.sh npx --yes @tauri-apps/cli@2.13.1 bundle --bundles dmg --config ../installers/bundle.json
