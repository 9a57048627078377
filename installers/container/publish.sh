#!/bin/bash
# Pushes the image of a published release to ghcr.io. GH_REPO names the repository as OWNER/NAME.
#
#   publish.sh build TAG     pushes VERSION-ARCH for this computer's architecture
#   publish.sh combine TAG   pushes VERSION for the architectures that were built, and perhaps `latest`
set -euo pipefail
tag=$2
version=${tag#v}
# Image names must be lowercase.
image=ghcr.io/${GH_REPO,,}
here=$(realpath "$(dirname "$0")")

build() {
  architecture=$(uname -m)
  name=hearth-$version-linux-$architecture
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  cd "$work"

  gh release download "$tag" --pattern "$name.tar.gz" --pattern SHA256SUMS
  sha256sum --check --ignore-missing SHA256SUMS
  tar -xzf "$name.tar.gz"

  docker build --file "$here/Containerfile" --build-context "files=$work/$name" \
    --label "org.opencontainers.image.source=https://github.com/$GH_REPO" \
    --label "org.opencontainers.image.version=$version" \
    --tag "$image:$version-$architecture" "$here"
  docker push "$image:$version-$architecture"
}

combine() {
  built=()
  for candidate in "$image:$version"-{x86_64,aarch64}; do
    if docker buildx imagetools inspect "$candidate" >/dev/null; then
      built+=("$candidate")
    fi
  done
  if [ ${#built[@]} -eq 0 ]; then
    echo "No image was built for $tag. Check the build jobs." >&2
    exit 1
  fi

  # `latest` never loses an architecture, and never moves to a preview or to a patch of an older version.
  tags=(--tag "$image:$version")
  latest=$(gh release list --json tagName,isLatest --jq '.[] | select(.isLatest) | .tagName')
  if [[ ${#built[@]} -eq 2 && $tag == "$latest" && $tag != *-* ]]; then
    tags+=(--tag "$image:latest")
  fi
  docker buildx imagetools create "${tags[@]}" "${built[@]}"
}

case $1 in
  build) build ;;
  combine) combine ;;
  *)
    echo "Usage: publish.sh build|combine TAG" >&2
    exit 2
    ;;
esac
