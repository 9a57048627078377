//! `hearth charon create enr` and `hearth cluster enr`: create a node key, and show its ENR.
//!
//! The node key identifies a node to the other operators. Its ENR (Ethereum Node Record) is the
//! signed text that contains the public key.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;
use hearth_cluster::{Identity, create_identity, read_identity};

use crate::data_folder::{cluster_folder, data_folder, new_folder};
use crate::given::path;
use crate::output;
use crate::sudo::warn_after_sudo;

const NODE_KEY: &str = "charon-enr-private-key";

/// Options of `hearth charon create enr`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Your node's data directory, which is created if it doesn't exist. Default: ./hearth
    #[arg(long, value_name = "DIR", value_parser = path())]
    data_dir: Option<PathBuf>,
}

/// Options of `hearth cluster enr`.
#[derive(Args)]
pub(crate) struct ShowArguments {
    /// Your node's data directory.
    #[arg(long, value_name = "DIR", value_parser = path())]
    data_dir: Option<PathBuf>,
    /// Show the record from `hearth charon create enr`, even if your cluster uses another one.
    #[arg(long)]
    standalone: bool,
    /// Also show the public key.
    #[arg(long)]
    verbose: bool,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    let folder = new_folder(arguments.data_dir.as_deref())?;
    crate::practice::refuse_real_keys(&folder)?;
    warn_after_sudo(&folder);

    let Identity { path, enr, .. } = create_identity(&folder)?;
    output::verbatim(&enr);
    output::stderr_line(format!(
        "\nThis is your node record (ENR). Send it to whoever is planning the cluster. It isn't secret.\n\n\
         Your node key is in {}. Keep a copy of that file somewhere safe, because your node can't join the \
         cluster without it. Anyone who has the file can impersonate your node.",
        path.display()
    ));
    Ok(ExitCode::SUCCESS)
}

pub(crate) fn show(arguments: &ShowArguments) -> anyhow::Result<ExitCode> {
    let data_dir = data_folder(arguments.data_dir.as_deref());
    let Identity { path, enr, public_key } =
        if arguments.standalone { read_identity(&data_dir)? } else { identity_in_use(&data_dir)? };

    output::verbatim(enr);
    if arguments.verbose {
        let digits = hex::encode(public_key);
        output::verbatim(format!("public key: 0x{digits}\nkey file:   {}", path.display()));
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the node's identity in its only cluster, or else the standalone identity that
/// `hearth charon create enr` has made for a future cluster.
///
/// The two can differ, because a cluster that was formed by invitation link has its own node key,
/// even if the data directory already had one.
fn identity_in_use(data_dir: &Path) -> anyhow::Result<Identity> {
    let has_standalone_key = data_dir.join(NODE_KEY).exists();
    let folder = match cluster_folder(data_dir.to_owned()) {
        Ok(folder) => folder,
        Err(several_clusters) if has_standalone_key => {
            output::stderr_line(format!(
                "This is the standalone record, because {several_clusters}\n"
            ));
            data_dir.to_owned()
        }
        Err(several_clusters) => return Err(several_clusters),
    };

    let identity = read_identity(&folder)?;
    if read_identity(data_dir).is_ok_and(|standalone| standalone.enr != identity.enr) {
        output::stderr_line(
            "This is the record that your cluster knows you by. To see the one that you created separately, \
             add --standalone.",
        );
    }
    Ok(identity)
}

#[cfg(test)]
mod tests {
    use hearth_home::folder::{CLUSTERS, LOCK};

    use super::*;

    #[test]
    fn record_is_that_of_the_only_cluster_once_it_exists() {
        let place = tempfile::tempdir().unwrap();
        let data_dir = place.path();
        let shown = || identity_in_use(data_dir).unwrap().enr;
        let standalone = create_identity(data_dir).unwrap().enr;

        let first = data_dir.join(CLUSTERS).join("first");
        let in_cluster = create_identity(&first).unwrap().enr;
        assert_eq!(shown(), standalone, "the cluster isn't formed yet");

        std::fs::write(first.join(LOCK), "{}").unwrap();
        assert_eq!(shown(), in_cluster);

        let second = data_dir.join(CLUSTERS).join("second");
        create_identity(&second).unwrap();
        std::fs::write(second.join(LOCK), "{}").unwrap();
        assert_eq!(shown(), standalone, "neither cluster is the default");
    }
}
