//! Recognizes a client's address that may not work from where this node runs, such as `localhost`
//! in a container.
//!
//! The result only chooses the advice for the owner after a connection has failed. The log, the
//! alerts, the checks and the search all get it from here.

use std::net::IpAddr;
use std::path::Path;
use std::sync::LazyLock;

use hearth_model::beacons::AddressProblem;
use reqwest::Url;

use crate::stacks::{
    is_dappnode_name, is_eth_docker_name, is_in_dappnode_network, uses_docker_resolver,
};
use crate::url::RedactedUrl;

/// The names under which Docker and Podman offer the host to a container.
const CONTAINER_HOSTS: [&str; 2] = ["host.docker.internal", "host.containers.internal"];

/// Whether this process runs in a container that has a network of its own.
pub fn has_container_network() -> bool {
    static DETECTED: LazyLock<bool> = LazyLock::new(|| {
        let is_declared = std::env::var("HEARTH_KEPT_RUNNING_BY").is_ok_and(|by| by == "container");
        let is_container = is_declared || std::process::id() == 1;
        // Only a container that shares the host's network can see the host's bridge.
        let shares_host_network = Path::new("/sys/class/net/docker0").exists();
        uses_docker_resolver() || (is_container && !shares_host_network)
    });
    *DETECTED
}

impl RedactedUrl {
    /// Why nothing may respond at this address even though the client is running, if Hearth knows
    /// of a reason.
    pub fn address_problem(&self) -> Option<AddressProblem> {
        let url = Url::parse(self.as_str()).ok()?;
        classify(url.host_str()?, has_container_network(), is_in_dappnode_network)
    }
}

fn classify(
    host: &str,
    is_in_container: bool,
    is_in_dappnode: impl FnOnce() -> bool,
) -> Option<AddressProblem> {
    if is_dappnode_name(host) {
        return if is_in_dappnode() { None } else { Some(AddressProblem::OutsideDappnode) };
    }

    let is_container_host = CONTAINER_HOSTS.contains(&host);
    if !is_in_container {
        let is_docker_name = is_container_host || is_eth_docker_name(host);
        return if is_docker_name { Some(AddressProblem::OutsideDocker) } else { None };
    }

    match host.trim_matches(['[', ']']).parse::<IpAddr>().map(|ip| ip.to_canonical()) {
        Ok(ip) if ip.is_loopback() || ip.is_unspecified() => {
            Some(AddressProblem::LocalhostInContainer)
        }
        Ok(_) => None,
        Err(_) if host == "localhost" || host.ends_with(".localhost") => {
            Some(AddressProblem::LocalhostInContainer)
        }
        Err(_) if is_container_host => Some(AddressProblem::ContainerHost),
        Err(_) if !host.contains('.') => Some(AddressProblem::OtherContainer),
        Err(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use AddressProblem::{
        ContainerHost, LocalhostInContainer, OtherContainer, OutsideDappnode, OutsideDocker,
    };

    use super::*;
    use crate::url::NodeUrl;

    #[test]
    fn advice_depends_on_the_address_and_on_where_the_node_runs() {
        for (host, in_container, outside) in [
            ("localhost", Some(LocalhostInContainer), None),
            ("127.0.0.1", Some(LocalhostInContainer), None),
            ("[::1]", Some(LocalhostInContainer), None),
            ("0.0.0.0", Some(LocalhostInContainer), None),
            ("host.docker.internal", Some(ContainerHost), Some(OutsideDocker)),
            ("consensus", Some(OtherContainer), Some(OutsideDocker)),
            ("beacon", Some(OtherContainer), None),
            ("192.168.1.20", None, None),
            ("[fd00::5]", None, None),
            ("beacon.example.org", None, None),
        ] {
            assert_eq!(classify(host, true, || false), in_container, "{host} in a container");
            assert_eq!(classify(host, false, || false), outside, "{host}");
        }
    }

    #[test]
    fn dappnode_name_needs_its_network() {
        let host = "beacon-chain.hoodi.dncore.dappnode";
        for is_in_container in [true, false] {
            assert_eq!(classify(host, is_in_container, || false), Some(OutsideDappnode));
            assert_eq!(classify(host, is_in_container, || true), None);
        }
    }

    #[test]
    fn host_is_found_behind_a_login() {
        let url: NodeUrl = "http://maya:secret@host.docker.internal:5052/key".parse().unwrap();
        assert!(url.redacted().address_problem().is_some());
    }
}
