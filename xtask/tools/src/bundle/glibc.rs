//! The oldest glibc that can load a binary.

use std::fmt;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, bail};
use xtask::steps::output_of;

/// Major and minor version of glibc.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) struct Glibc(u32, u32);

impl Glibc {
    /// The version in Ubuntu 22.04.
    pub(super) const OLDEST_SUPPORTED: Self = Self(2, 35);

    pub(super) fn required_by(binary: &Path) -> Result<Self> {
        let mut readelf = Command::new("readelf");
        readelf.args(["--version-info", "--wide"]).arg(binary).env("LC_ALL", "C");
        Self::newest_in(&output_of(&mut readelf)?)
            .with_context(|| format!("cannot tell which glibc {} needs", binary.display()))
    }

    fn newest_in(version_info: &str) -> Result<Self> {
        let names = version_info.split_whitespace().filter_map(|word| word.strip_prefix("GLIBC_"));
        let versions: Vec<Self> = names.map(Self::parse).collect::<Result<_>>()?;
        versions.into_iter().max().context("it isn't linked to glibc")
    }

    fn parse(name: &str) -> Result<Self> {
        // Packed relocations. No symbol has this version, so dpkg-shlibdeps overlooks it.
        if name == "ABI_DT_RELR" {
            return Ok(Self(2, 36));
        }

        let mut numbers = name.split('.').map(str::parse);
        match (numbers.next(), numbers.next()) {
            (Some(Ok(major)), Some(Ok(minor))) => Ok(Self(major, minor)),
            _ => bail!("GLIBC_{name} is an unknown version"),
        }
    }
}

impl fmt::Display for Glibc {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}.{}", self.0, self.1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn newest_requirement_counts_and_an_unknown_one_is_an_error() {
        for (names, expected) in [
            (&["GLIBC_2.2.5", "GLIBC_2.35", "GLIBC_2.9", "GCC_4.2.0"][..], Some(Glibc(2, 35))),
            (&["GLIBC_2.34", "GLIBC_ABI_DT_RELR"], Some(Glibc(2, 36))),
            (&["GLIBC_2.34", "GLIBC_PRIVATE"], None),
            (&["GCC_4.2.0"], None),
        ] {
            let lines: String = names
                .iter()
                .map(|name| format!("  0x0080:   Name: {name}  Flags: none  Version: 11\n"))
                .collect();
            assert_eq!(Glibc::newest_in(&lines).ok(), expected, "{names:?}");
        }
    }
}
