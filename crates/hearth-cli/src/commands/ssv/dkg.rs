//! `hearth ssv dkg`: creates new validators in a key ceremony (DKG) with SSV operators.

use std::process::ExitCode;

use clap::Args;
use hearth_ssv_dkg_client::Connections;

use super::registration::{RegistrationArguments, Servers};
use crate::output;
use crate::progress::work;
use crate::sudo::warn_after_sudo;

/// Options of `hearth ssv dkg`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    registration: RegistrationArguments,
    /// Number of new validators.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=100), value_name = "NUMBER")]
    num_validators: u64,
}

pub(super) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    let Arguments { registration, num_validators } = arguments;
    warn_after_sudo(&registration.output_dir);

    let mut servers = Servers::new();
    let operators = registration.operators(&mut servers)?;
    registration.deposit()?.check_new()?;
    let terms = registration.terms(*num_validators)?;
    registration.check_terms(&operators)?;
    registration.confirm(&operators, &servers)?;

    let connections = Connections::new(servers)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let (finished, failure) = work("Creating the validator keys", |progress| {
        runtime.block_on(connections.create_all(&operators, &terms, progress))
    })?;

    // The validators are created one at a time. Save the finished ones, even if a later one failed.
    if !finished.is_empty() {
        runtime.block_on(registration.conclude(&connections, &finished))?;
    }

    match failure {
        None => {
            // This continues the list of next steps that `conclude` has printed.
            output::line(
                "  3. Once they're all registered, let a running node check the deposit. In that directory, \
                 run:\n     hearth validator deposit send --keyshares keyshares.json --browser\n     \
                 Or, for the launchpad: hearth validator deposit file --keyshares keyshares.json",
            );
            Ok(ExitCode::SUCCESS)
        }
        Some(failure) if finished.is_empty() => Err(failure.into()),
        Some(failure) => Err(anyhow::anyhow!(
            "only {} of {num_validators} validators were created: {failure}\n\
             Run the command again for the rest, with --owner-nonce {}",
            finished.len(),
            registration.nonce_after(finished.len()),
        )),
    }
}
