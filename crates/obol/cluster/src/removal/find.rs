//! Finds the old client's Keymanager API on this computer, and says how to turn it on.

use std::collections::BTreeSet;
use std::path::Path;

use hearth_beacon::{Keymanager, KeymanagerError, block_on};
use hearth_model::old_client::FoundClient;

use crate::keys::{ClientApi, client_apis, token_files};

/// Tries the clients' default ports on loopback, without a token. The likeliest client is first.
/// `opened` is the folder of the keystores.
pub fn find_clients(home: Option<&Path>, opened: &Path) -> Vec<FoundClient> {
    clients_among(home, opened, |address| {
        let request = async { Keymanager::new(address, None).await?.keys().await };
        matches!(block_on(request), Ok(Ok(_) | Err(KeymanagerError::Unauthorized)))
    })
}

fn clients_among(
    home: Option<&Path>,
    opened: &Path,
    responds: impl Fn(&str) -> bool,
) -> Vec<FoundClient> {
    let address = |port: u16| format!("http://127.0.0.1:{port}");
    let apis = client_apis(None);
    let mut ports = BTreeSet::from_iter(apis.iter().map(|(_, api)| api.port));
    ports.retain(|port| responds(&address(*port)));

    let mut with_token = token_files(home, opened);
    with_token.retain(|(_, api, _)| ports.contains(&api.port));
    ports.retain(|port| with_token.iter().all(|(_, api, _)| api.port != *port));

    let with_token = with_token.iter().map(|(program, api, file)| FoundClient {
        program: (*program).to_owned(),
        address: address(api.port),
        token_file: Some(file.display().to_string()),
    });
    let without_token = ports.into_iter().map(|port| {
        let programs = apis.iter().filter(|(_, api)| api.port == port).map(|(name, _)| *name);
        let program = Vec::from_iter(programs).join(" or ");
        FoundClient { program, address: address(port), token_file: None }
    });
    with_token.chain(without_token).collect()
}

/// Says how to turn on the Keymanager API of the client that `opened` belongs to, or else of each
/// client. The sentence has no final period.
pub fn how_to_enable(opened: &Path) -> String {
    let mut apis = client_apis(Some(opened));
    if apis.is_empty() {
        apis = client_apis(None);
    }
    let advice = |(name, ClientApi { options, .. })| format!("{name} with {options}");
    let advice = Vec::from_iter(apis.into_iter().map(advice)).join(", or ");
    format!("To turn on the Keymanager API, start {advice}")
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn token_file_is_only_offered_for_a_port_that_responds() {
        let home = tempfile::tempdir().unwrap();
        let home = home.path();
        for path in [
            ".lighthouse/hoodi/validators/api-token.txt",
            ".eth2validators/prysm-wallet-v2/auth-token",
            "own/validator-db/api-token.txt",
        ] {
            fs::create_dir_all(home.join(path).parent().unwrap()).unwrap();
            fs::write(home.join(path), "").unwrap();
        }

        let opened = home.join("own/keystores");
        let found = clients_among(Some(home), &opened, |address| !address.ends_with(":7500"));
        let shown = found.iter().map(|it| {
            let file =
                it.token_file.as_ref().map(|file| Path::new(file).strip_prefix(home).unwrap());
            (it.program.as_str(), it.address.as_str(), file)
        });
        let file = |path| Some(Path::new(path));
        assert_eq!(
            Vec::from_iter(shown),
            [
                ("Lodestar", "http://127.0.0.1:5062", file("own/validator-db/api-token.txt")),
                (
                    "Lighthouse",
                    "http://127.0.0.1:5062",
                    file(".lighthouse/hoodi/validators/api-token.txt")
                ),
                ("Teku or Nimbus", "http://127.0.0.1:5052", None),
            ]
        );
    }

    #[test]
    fn advice_is_for_the_client_at_hand() {
        let wallet = tempfile::tempdir().unwrap();
        fs::create_dir_all(wallet.path().join("direct/accounts")).unwrap();
        assert_eq!(
            how_to_enable(wallet.path()),
            "To turn on the Keymanager API, start Prysm with --rpc"
        );
        assert_eq!(how_to_enable(Path::new("")).matches(" with --").count(), 5);
    }
}
