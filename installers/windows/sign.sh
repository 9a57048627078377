#!/bin/bash
# Signs Hearth for Windows and packs the installer again. It runs on Linux with NSIS, and neither compiles nor runs
# anything from the build, so no library's code gets near the publisher's credentials.
#
#   sign.sh VERSION FILES OUT
#
# FILES is target/windows-installer from `cargo xtask bundle --windows`. HEARTH_AUTHENTICODE is a command that signs
# its last argument in place. It runs in the repository's top folder.
set -euo pipefail
shopt -s nullglob
here=$(realpath "$(dirname "$0")")
read -ra signer <<<"${HEARTH_AUTHENTICODE:?set it to a command that signs one file}"

sign() {
  (cd "$here/../.." && "${signer[@]}" "$1")
}

# NSIS calls back with the uninstaller, whose temporary name lacks the extension that signing tools look for.
if [ "${1-}" = --uninstaller ]; then
  mv "$2" "$2.exe"
  sign "$2.exe"
  mv "$2.exe" "$2"
  exit
fi

if [ $# -ne 3 ] || [[ ! $1 =~ ^[0-9][0-9A-Za-z.-]*$ ]]; then
  echo "Usage: sign.sh VERSION FILES OUT" >&2
  exit 2
fi
version=$1
mkdir -p "$3"
out=$(realpath "$3")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Only these types, because NSIS could include and run a script that a build left in this folder.
mkdir "$work/files"
cp -R "$2"/*.{exe,dll,ps1,ico,png,txt,md} "$2/manual" "$work/files/"
for binary in hearth.exe hearth-app.exe; do
  sign "$work/files/$binary"
  cp "$work/files/$binary" "$out/update-windows-x86_64-$binary"
done

# Smart App Control also checks the installer's plug-ins. This copy of NSIS has only signed ones.
cp -RL /usr/share/nsis "$work/nsis"
plugins=Plugins/amd64-unicode
rm "$work/nsis/$plugins"/*
for plugin in System nsDialogs nsExec; do
  cp "/usr/share/nsis/$plugins/$plugin.dll" "$work/nsis/$plugins/"
  sign "$work/nsis/$plugins/$plugin.dll"
done

installer="$work/hearth_${version}_x64-setup.exe"
NSISDIR="$work/nsis" makensis -V2 "-DVERSION=$version" "-DPROGRAMS=$work/files" "-DOUTPUT=$installer" \
  "-DSIGN=\"$here/sign.sh\" --uninstaller" "$here/hearth.nsi"
sign "$installer"
mv "$installer" "$out/"
