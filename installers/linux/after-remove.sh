#!/bin/sh
# Runs after the removal. Keeps the data folders of the users, which have key shares and signing histories.
set -e
# An upgrade passes "upgrade" (deb) or a number above 0 (rpm).
case "${1:-}" in remove | purge | 0) rm -f /etc/polkit-1/rules.d/50-hearth-*.rules ;; esac
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload || true
fi
if command -v update-desktop-database >/dev/null 2>&1; then
    update-desktop-database -q /usr/share/applications || true
fi
exit 0
