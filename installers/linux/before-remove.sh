#!/bin/sh
# Runs before the removal. On an update ("upgrade", or 1 from rpm), the node keeps running.
set -e

# Prints the processes of this program that run a node or its Ethereum clients on this system. A container can have the same program.
nodes() {
    for process in /proc/[0-9]*; do
        # After an update, the name of the old program ends with " (deleted)".
        case "$(readlink "$process/exe" 2>/dev/null)" in
            "$1" | "$1 (deleted)") ;;
            *) continue ;;
        esac
        [ "$(readlink "$process/ns/mnt")" = "$(readlink /proc/self/ns/mnt)" ] || continue
        case "$(tr '\0' ' ' 2>/dev/null <"$process/cmdline" | cut -d ' ' -f 2,3)" in
            "run "* | "clients run") echo "${process#/proc/}" ;;
        esac
    done
}

# Stops the nodes that the app or a terminal started, and waits until each has finished its duty.
stop_nodes() {
    running=$(nodes "$1")
    [ -z "$running" ] || kill -TERM $running 2>/dev/null || true
    left=60
    while [ -n "$(nodes "$1")" ] && [ "$left" -gt 0 ]; do
        sleep 1
        left=$((left - 1))
    done
}

case "$1" in
    remove | purge | 0)
        if [ -d /run/systemd/system ]; then
            systemctl stop 'hearth@*.service' 'hearth-clients@*.service' || true
            systemctl disable 'hearth@.service' || true
        fi
        stop_nodes /usr/bin/hearth
        ;;
esac
exit 0
