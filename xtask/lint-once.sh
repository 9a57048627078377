#!/bin/sh
# Compiles a crate of the workspace for `cargo xtask`. The first argument is rustc.
#
# Lints take a fifth of the time of a build. The build with tests has all code of a library or program, so only that
# one is linted. Cargo stores the warnings, and shows them again in each later build.
case " $* " in
*" --test "* | *" --crate-name build_script_"*) exec "${1%rustc}clippy-driver" "$@" ;;
esac
exec "$@"
