#!/bin/sh
# Turns on "Always on" for a new standard account, and checks its node. For the release workflow, after try-out.sh.
set -eu
user=staker
sudo sysadminctl -addUser "$user" -password "$(uuidgen)"
sudo createhomedir -c -u "$user"
sudo mkdir -p /Library/Hearth
sudo cp -R /Applications/Hearth.app /Library/Hearth/
contents=/Library/Hearth/Hearth.app/Contents
cp "$(dirname "$0")/../wait-for-node.sh" /tmp/
cd /

sudo env SUDO_USER="$user" "$contents/Resources/always-on.sh" install
sudo -H -u "$user" /tmp/wait-for-node.sh "$contents/MacOS/hearth" "/Users/$user/Library/Application Support/hearth"
sudo launchctl print system/org.hearth.node | grep -F "program = $contents/MacOS/hearth"
sudo env SUDO_USER="$user" "$contents/Resources/always-on.sh" remove
