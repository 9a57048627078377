//! Options and commands that Charon (Obol's client) has and Hearth doesn't, and how Hearth responds
//! to each of them.
//!
//! Source: obol-cluster.md 13.

/// How Hearth responds to an option that it doesn't have.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Answer {
    /// The option points to a file in the data directory, so Hearth uses it to find that directory.
    Folder,
    /// Hearth ignores the option, and prints this reason.
    Unneeded(&'static str),
    /// The command fails with this explanation, which usually names an alternative.
    Refused(&'static str),
}

use Answer::{Folder, Refused, Unneeded};

/// The options that Hearth doesn't have. Each row lists the commands that it applies to (by the
/// first word of Charon's name for them), the options, and the answer.
pub(super) const ABSENT: &[(&[&str], &[&str], Answer)] = &[
    (&["run", "exit", "deposit", "edit"], &["lock-file", "private-key-file"], Folder),
    (&["edit"], &["validator-keys-dir"], Folder),
    (
        &["run", "dkg", "edit"],
        &["p2p-external-ip", "p2p-external-hostname"],
        Unneeded(
            "the other operators add this node's address with --peer, or reach it through a relay",
        ),
    ),
    (
        &["run", "dkg", "edit", "relay"],
        &["p2p-udp-address"],
        Unneeded("QUIC uses the same port as --p2p-tcp-address"),
    ),
    (
        &["run", "dkg", "edit", "relay"],
        &["p2p-disable-reuseport"],
        Unneeded("Hearth chooses its outgoing ports automatically"),
    ),
    (
        &["run", "dkg", "edit", "exit", "relay"],
        &["log-color"],
        Unneeded("the log is only colored in a terminal"),
    ),
    (
        &["run", "relay"],
        &[
            "loki-addresses",
            "loki-service",
            "otlp-address",
            "otlp-headers",
            "otlp-insecure",
            "otlp-service-name",
            "jaeger-address",
            "jaeger-service",
            "debug-address",
        ],
        Unneeded("Hearth doesn't export logs or traces. To collect the log, use --log-file"),
    ),
    (
        &["dkg", "edit", "create"],
        &["publish"],
        Refused(
            "Hearth doesn't publish clusters to the Obol launchpad. Remove the option, or use Charon to \
             publish",
        ),
    ),
    (
        &["dkg", "edit", "create"],
        &["publish-address", "publish-timeout"],
        Unneeded("Hearth doesn't publish clusters"),
    ),
    (
        &["dkg", "edit", "create"],
        &[
            "keymanager-address",
            "keymanager-auth-token",
            "keymanager-addresses",
            "keymanager-auth-tokens",
        ],
        Refused(
            "the key shares are written to the validator_keys directory. After a key ceremony, get them \
             with their passwords from: hearth charon export FOLDER",
        ),
    ),
    (
        &["combine"],
        &["force"],
        Refused("it never replaces a keystore. Choose an empty directory with --output-dir"),
    ),
    (
        &["dkg", "create"],
        &["zipped"],
        Refused(
            "the files are written to a regular directory. For an encrypted copy, use: hearth backup create \
             FILE",
        ),
    ),
    (
        &["edit"],
        &["unverified"],
        Refused(
            "every node has to verify the updated cluster, which requires the existing key shares",
        ),
    ),
    (
        &["dkg", "edit"],
        &["shutdown-delay"],
        Unneeded("the command exits as soon as every operator has the files"),
    ),
    (
        &["create"],
        &["operator-addresses"],
        Refused("identify the operators by their node records instead, with --operator-enrs ENR"),
    ),
    (
        &["create"],
        &["execution-client-rpc-endpoint"],
        Unneeded("a new plan has no signatures to check"),
    ),
    (
        &["deposit"],
        &["execution-client-rpc-endpoint"],
        Unneeded("the running node has already verified the cluster"),
    ),
    (
        &["run"],
        &["beacon-node-timeout", "beacon-node-submit-timeout"],
        Unneeded("timeouts are based on each duty's deadline"),
    ),
    (
        &["run"],
        &["beacon-node-headers"],
        Refused("put the credentials in the beacon node's URL instead: https://USER:PASSWORD@HOST"),
    ),
    (
        &["run"],
        &[
            "feature-set",
            "feature-set-enable",
            "feature-set-disable",
            "consensus-protocol",
            "graffiti-disable-client-append",
            "manifest-file",
            "proc-directory",
            "testnet-capella-hard-fork",
        ],
        Unneeded("it only applies to Charon"),
    ),
    (
        &["run"],
        &["overrides-file"],
        Refused("save the file in the data directory as builder_registrations_overrides.json"),
    ),
    (
        &["run", "exit", "deposit"],
        &["fetch-feerecipient-updates", "publish-address", "publish-timeout"],
        Unneeded("to use Obol's API, start the node with --obol-api https://api.obol.tech/v1"),
    ),
    (
        &["deposit"],
        &["withdrawal-addresses"],
        Unneeded("deposits always use the cluster's withdrawal address"),
    ),
    (
        &["deposit"],
        &["validator-keys-dir", "allow-incomplete-keystores"],
        Unneeded("the running node has the key shares"),
    ),
    (
        &["deposit"],
        &["validator-public-keys"],
        Unneeded("the command fetches the deposits for all validators"),
    ),
    (
        &["deposit"],
        &["deposit-data-dir"],
        Unneeded("the files are stored in the cluster's directory"),
    ),
    (
        &["run"],
        &["vc-tls-cert-file", "vc-tls-key-file"],
        Refused(
            "the validator API doesn't support TLS. Run the validator client on the same computer",
        ),
    ),
    (
        &["run"],
        &[
            "synthetic-block-proposals",
            "simnet-beacon-mock",
            "simnet-beacon-mock-fuzz",
            "simnet-slot-duration",
            "simnet-validator-keys-dir",
            "simnet-validator-mock",
        ],
        Refused("to try a cluster on a simulated chain, use: hearth demo"),
    ),
    (&["relay"], &["auto-p2pkey"], Unneeded("the relay always creates its key")),
    (&["relay"], &["p2p-max-connections"], Unneeded("the limit is derived from --places")),
    (
        &["relay"],
        &["p2p-advertise-private-addresses"],
        Unneeded("the relay advertises all its addresses"),
    ),
    (&["relay"], &["p2p-relay-loglevel"], Unneeded("--log-level applies to the whole log")),
    (&["relay"], &["p2p-relays"], Unneeded("a relay doesn't use other relays")),
    (&["relay"], &["monitoring-address"], Unneeded("the relay has no metrics")),
];

/// The options in [`ABSENT`] that are flags, so the next word isn't their value.
pub(super) const FLAGS: [&str; 15] = [
    "allow-incomplete-keystores",
    "auto-p2pkey",
    "fetch-feerecipient-updates",
    "force",
    "graffiti-disable-client-append",
    "otlp-insecure",
    "p2p-advertise-private-addresses",
    "p2p-disable-reuseport",
    "publish",
    "simnet-beacon-mock",
    "simnet-beacon-mock-fuzz",
    "simnet-validator-mock",
    "synthetic-block-proposals",
    "unverified",
    "zipped",
];

/// What to use instead of `word`, if that's a command that only Charon has. `command` is its parent
/// command, or empty at the top level.
pub(super) fn alternative_command(command: &str, word: &str) -> Option<&'static str> {
    Some(match (command, word) {
        ("", "feerecipient") => "hearth validator fee-recipient ADDRESS",
        ("", "alpha") => "hearth doctor, or to change a cluster: hearth charon edit",
        ("exit", "active-validator-list") => "hearth validator exit",
        ("exit", "sign") => "hearth validator exit VALIDATOR",
        ("exit", "fetch" | "broadcast" | "delete") => {
            "hearth validator exit, because the nodes exchange and publish exits automatically"
        }
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use crate::charon_options::Translation;
    use crate::commands::tree;

    const LOG: &str = "log-color log-format log-level log-output-path";
    const P2P: &str = "p2p-disable-reuseport p2p-external-hostname p2p-external-ip p2p-relays p2p-tcp-address \
                       p2p-udp-address";
    const TESTNET: &str =
        "testnet-chain-id testnet-fork-version testnet-genesis-timestamp testnet-name";
    const DEPOSIT: &str = "execution-client-rpc-endpoint lock-file private-key-file publish-address publish-timeout \
                           validator-keys-dir validator-public-keys";
    const EDIT: &str = "execution-client-rpc-endpoint lock-file no-verify output-dir private-key-file publish \
                        publish-address publish-timeout shutdown-delay timeout validator-keys-dir";

    /// Options that `charon COMMAND --help` lists in version 1.11, for the commands that Hearth has
    /// as well.
    const OF_CHARON: &[(&str, &[&str])] = &[
        (
            "run",
            &[
                LOG,
                P2P,
                TESTNET,
                "beacon-node-endpoints beacon-node-headers beacon-node-submit-timeout beacon-node-timeout",
                "builder-api consensus-protocol debug-address execution-client-rpc-endpoint",
                "fallback-beacon-node-endpoints feature-set feature-set-disable feature-set-enable",
                "fetch-feerecipient-updates graffiti graffiti-disable-client-append jaeger-address jaeger-service",
                "lock-file loki-addresses loki-service manifest-file monitoring-address nickname no-verify",
                "otlp-address otlp-headers otlp-insecure otlp-service-name overrides-file private-key-file",
                "private-key-file-lock proc-directory publish-address publish-timeout simnet-beacon-mock",
                "simnet-beacon-mock-fuzz simnet-slot-duration simnet-validator-keys-dir simnet-validator-mock",
                "synthetic-block-proposals testnet-capella-hard-fork validator-api-address vc-tls-cert-file",
                "vc-tls-key-file",
            ],
        ),
        (
            "dkg",
            &[
                LOG,
                P2P,
                "data-dir definition-file execution-client-rpc-endpoint keymanager-address keymanager-auth-token",
                "nickname no-verify publish publish-address publish-timeout shutdown-delay timeout zipped",
            ],
        ),
        ("create enr", &["data-dir"]),
        (
            "create dkg",
            &[
                TESTNET,
                "compounding consensus-protocol deposit-amounts dkg-algorithm execution-client-rpc-endpoint",
                "fee-recipient-addresses name network num-validators operator-addresses operator-enrs output-dir",
                "publish publish-address target-gas-limit threshold withdrawal-addresses",
            ],
        ),
        (
            "create cluster",
            &[
                TESTNET,
                "cluster-dir compounding consensus-protocol definition-file deposit-amounts",
                "execution-client-rpc-endpoint fee-recipient-addresses insecure-keys keymanager-addresses",
                "keymanager-auth-tokens name network nodes num-validators publish publish-address",
                "split-existing-keys split-keys-dir target-gas-limit threshold withdrawal-addresses zipped",
            ],
        ),
        ("enr", &["data-dir verbose"]),
        (
            "combine",
            &[TESTNET, "cluster-dir execution-client-rpc-endpoint force no-verify output-dir"],
        ),
        (
            "deposit sign",
            &[DEPOSIT, "allow-incomplete-keystores deposit-amounts withdrawal-addresses"],
        ),
        ("deposit fetch", &[DEPOSIT, "deposit-data-dir"]),
        (
            "relay",
            &[
                LOG,
                P2P,
                "auto-p2pkey data-dir debug-address http-address loki-addresses loki-service monitoring-address",
                "p2p-advertise-private-addresses p2p-max-connections p2p-max-reservations p2p-relay-loglevel",
            ],
        ),
        (
            "edit add-validators",
            &[
                LOG,
                P2P,
                EDIT,
                "fee-recipient-addresses keymanager-address keymanager-auth-token num-validators unverified",
                "withdrawal-addresses",
            ],
        ),
        ("edit recreate-private-keys", &[LOG, P2P, EDIT]),
        ("edit replace-operator", &[LOG, P2P, EDIT, "new-operator-enr old-operator-enr"]),
        ("edit add-operators", &[LOG, P2P, EDIT, "new-operator-enrs"]),
        (
            "edit remove-operators",
            &[LOG, P2P, EDIT, "new-threshold operator-enrs-to-remove participating-operator-enrs"],
        ),
    ];

    #[test]
    fn every_option_of_charon_works_or_has_an_answer() {
        let program = tree();
        for (name, options) in OF_CHARON {
            let words: Vec<&str> = name.split(' ').collect();
            let command = words
                .iter()
                .fold(&program, |outer, word| outer.find_subcommand(word).expect("a subcommand"));
            let named = BTreeSet::new();
            let notices = Vec::new();
            let translation =
                Translation { command, first: words[0], named, folder: None, notices };
            for option in options.iter().flat_map(|options| options.split(' ')) {
                let works = translation.declared(option).is_some();
                assert!(works || translation.absent(option).is_some(), "{name} --{option}");
            }
        }
    }
}
