#!/bin/sh
# Installs the app from a disk image, opens it with an invitation, and checks the app and its node. For the release workflow, on a new system.
set -eu
image=$1
retry="$(dirname "$0")/retry.sh"
"$retry" hdiutil attach -nobrowse -mountpoint /Volumes/Hearth "$image"
cp -R /Volumes/Hearth/Hearth.app /Applications/
"$retry" hdiutil detach /Volumes/Hearth
services=/System/Library/Frameworks/CoreServices.framework/Frameworks/LaunchServices.framework/Support/lsregister
"$services" -f /Applications/Hearth.app

node=/Applications/Hearth.app/Contents/MacOS/hearth
folder="$HOME/Library/Application Support/hearth"
open "hearth://join/1/aB"
"$(dirname "$0")/../wait-for-node.sh" "$node" "$folder"
# A second invitation reaches the same app.
open "hearth://join/1/aB"
sleep 5
[ "$(pgrep -x hearth-app | wc -l)" -eq 1 ]
"$node" stop --yes --data-dir "$folder"
