//! The shell commands that troubleshooting steps suggest, for each operating system. They never
//! contain text from a peer.

use hearth_types::ClusterId;
use hearth_types::shell::quote;
use hearth_types::system::System;

/// A regular expression that matches the process names of beacon nodes.
const BEACON_NODES: &str = "lighthouse|beacon-chain|prysm|teku|nimbus|lodestar|grandine";
/// A regular expression that matches the processes that can sign with validator keys or key shares.
const SIGNERS: &str =
    "charon|hearth|lighthouse|validator|prysm|teku|nimbus|lodestar|vouch|web3signer";
/// Digits of a lock hash that identify a cluster on the command line.
const HASH_DIGITS: usize = 12;

/// Lists the running beacon node processes.
pub(super) fn find_beacon_nodes(system: System) -> String {
    find_programs(system, BEACON_NODES)
}

/// Lists the running programs that may sign for a validator.
pub(super) fn find_signers(system: System) -> String {
    find_programs(system, SIGNERS)
}

fn find_programs(system: System, names: &str) -> String {
    let names = quote(system, names);
    match system {
        System::Linux => format!("pgrep -a -f {names}"),
        System::MacOs => format!("pgrep -l -f {names}"),
        System::Windows => format!(
            "Get-CimInstance Win32_Process | Where-Object CommandLine -Match {names} | Select-Object ProcessId, CommandLine"
        ),
    }
}

/// Tests a beacon node.
pub(super) fn test_beacon_node(system: System, url: &str) -> String {
    format!("hearth doctor beacons {}", quote(system, url))
}

/// Turns on the time service.
pub(super) const fn set_clock(system: System) -> &'static str {
    match system {
        System::Linux => "sudo timedatectl set-ntp true",
        System::MacOs => "sudo systemsetup -setusingnetworktime on",
        System::Windows => {
            "Set-Service w32time -StartupType Automatic; Start-Service w32time; w32tm /resync"
        }
    }
}

/// Lists the processes that use the most memory.
pub(super) const fn list_memory_use(system: System) -> &'static str {
    match system {
        System::Linux => "ps -eo pid,%mem,comm --sort=-%mem | head",
        System::MacOs => "ps -Amco pid,%mem,comm | head",
        System::Windows => {
            "Get-Process | Sort-Object PagedMemorySize64 -Descending | Select-Object -First 10"
        }
    }
}

/// Searches the system log for killed processes and a lack of memory.
pub(super) const fn find_kills(system: System) -> &'static str {
    match system {
        System::Linux => "sudo journalctl --since yesterday | grep -iE 'oom|killed'",
        System::MacOs => {
            r#"sudo log show --last 1d --predicate 'process == "kernel"' | grep -i kill"#
        }
        System::Windows => {
            "Get-WinEvent -ProviderName Microsoft-Windows-Resource-Exhaustion-Detector -MaxEvents 10"
        }
    }
}

/// Lists the largest folders.
pub(super) const fn find_large_folders(system: System) -> &'static str {
    match system {
        System::Linux => "sudo du -x -h --max-depth=4 / 2>/dev/null | sort -h | tail -n 12",
        System::MacOs => "sudo du -x -h -d 4 / 2>/dev/null | sort -h | tail -n 12",
        System::Windows => {
            "Get-ChildItem $HOME -Directory -Force | ForEach-Object { [pscustomobject]@{ GB = [math]::Round((Get-ChildItem $_.FullName -Recurse -File -Force -ErrorAction Ignore | Measure-Object Length -Sum).Sum / 1GB, 1); Folder = $_.FullName } } | Sort-Object GB"
        }
    }
}

/// Resumes signing. `cluster` is only needed if the node has several.
pub(super) fn resume(system: System, cluster: Option<ClusterId>) -> String {
    match cluster {
        None => "hearth validator resume".into(),
        Some(cluster) => {
            let hash: String = cluster.to_string().chars().take(HASH_DIGITS).collect();
            format!("hearth validator resume --cluster {}", quote(system, &hash))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_of_several_clusters_is_named_by_its_hash() {
        assert_eq!(resume(System::Linux, None), "hearth validator resume");
        let cluster = ClusterId::new([0xab; 32]);
        assert_eq!(
            resume(System::Linux, Some(cluster)),
            "hearth validator resume --cluster 0xababababab"
        );
    }
}
