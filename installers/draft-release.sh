#!/bin/sh
# Uploads a folder as a draft release, replacing an earlier draft of the same tag. This isn't part of xtask, because
# a job that may write to the repository compiles nothing.
#
#   draft-release.sh TAG FOLDER NOTES
set -eu
tag=$1
folder=$2
notes=$3

is_draft=$(TAG=$tag gh release list --limit 1000 --json tagName,isDraft --jq '.[] | select(.tagName == env.TAG) | .isDraft')
case $is_draft in
  "") ;;
  true) gh release delete "$tag" --yes ;;
  *)
    echo "$tag is already published, or has several drafts. Release a new version, or delete the drafts." >&2
    exit 1
    ;;
esac

case $tag in
  *-*) is_preview=true ;;
  *) is_preview=false ;;
esac
gh release create "$tag" --draft --verify-tag --prerelease="$is_preview" --title "Hearth ${tag#v}" --notes-file "$notes" "$folder"/*
