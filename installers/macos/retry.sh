#!/bin/sh
# Runs a command up to five times, until it succeeds. On GitHub's runners, hdiutil sometimes fails with "Resource busy".
# Source: https://github.com/actions/runner-images/issues/7522
set -eu
for attempt in 1 2 3 4; do
  "$@" && exit
  echo "$1 failed on attempt $attempt. Trying again in 15 seconds." >&2
  sleep 15
done
exec "$@"
