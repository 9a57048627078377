//! Sets the version text and the linker options of `hearth`.

#[path = "build/version.rs"]
mod version;

use std::env;
use std::process::Command;

/// First version of glibc that reads packed relocations.
const FIRST_GLIBC: (u32, u32) = (2, 36);

fn main() {
    version::export();

    println!("cargo::rerun-if-changed=build.rs");

    // Windows gives the main thread 1 MiB of stack, an eighth of what the tests have on Linux.
    if env::var("TARGET").is_ok_and(|target| target.ends_with("-windows-msvc")) {
        println!("cargo::rustc-link-arg-bins=/STACK:8388608");
    }
    pack_relocations();
}

/// The node and each signer load all relocations at their start. Unpacked, they are over 4 MB.
fn pack_relocations() {
    println!("cargo::rerun-if-env-changed=HEARTH_PORTABLE");

    // A release must also run on an older glibc than the one that it is built with.
    if env::var_os("HEARTH_PORTABLE").is_some() {
        return;
    }

    let is_native = env::var_os("HOST") == env::var_os("TARGET");
    let uses_glibc = env::var("TARGET").is_ok_and(|target| target.ends_with("-linux-gnu"));
    if is_native && uses_glibc && glibc_version().is_some_and(|version| version >= FIRST_GLIBC) {
        println!("cargo::rustc-link-arg-bins=-Wl,-z,pack-relative-relocs");
    }
}

fn glibc_version() -> Option<(u32, u32)> {
    let output = Command::new("getconf").arg("GNU_LIBC_VERSION").output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    let mut numbers = text.trim().strip_prefix("glibc ")?.split('.').map(str::parse);
    Some((numbers.next()?.ok()?, numbers.next()?.ok()?))
}
