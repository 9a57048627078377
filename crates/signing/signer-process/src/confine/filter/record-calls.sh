#!/usr/bin/env bash
# Prints system-calls.txt from the headers of Linux. Needs Debian on x86-64, with the cross compiler for arm64.
set -euo pipefail
export LC_ALL=C

# Name and number of each call, for this compiler.
calls() {
  "$@" -E -dM -include asm/unistd.h - </dev/null |
    sed -n 's/^#define __NR_\([a-z0-9_]*\) .*/\1 __NR_\1/p' |
    grep -vE '^(syscalls|arch_specific_syscall) ' |
    "$@" -E -P -include asm/unistd.h - | grep . |
    while read -r name number; do echo "$name $((number))"; done | sort
}
add_column() { join -a 1 -a 2 -e - -o auto "$@"; }

echo "name x86-64 x32 arm64"
calls gcc | add_column - <(calls gcc -D__ILP32__) | add_column - <(calls aarch64-linux-gnu-gcc)
