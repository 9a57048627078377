//! `hearth ssv …`.

mod chain;
mod change;
mod dkg;
mod handover;
pub(crate) mod input;
mod manage;
pub(crate) mod operator;
mod operators;
mod register;
mod registration;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, Subcommand};
use hearth_api::secret::Secret;
use hearth_ssv_node::OperatorKeyFile;
use hearth_ssv_owner::KeySplitter;
use hearth_ssv_owner::commands::{
    KeysharesFile, OperatorPrivateKey, Operators, Registration, TypedOperators, check_output, check_own_shares,
    parse_operators, read_keyshares,
};
use hearth_types::typed::Prefixed;
use hearth_types::{OwnerAddress, OwnerNonce};

use self::chain::{BeaconArguments, ChainArguments};
use self::handover::HandoverArguments;
pub(super) use self::manage::{OwnerOptions, exit};
use crate::commands::cluster::moved_keys::Choice;
use crate::commands::internal::signer::signer_program;
use crate::given::path;
use crate::output;
use crate::progress::work;
use crate::secret::secret;
use crate::sudo::warn_after_sudo;

/// Number of validators that are listed.
const SHOWN_VALIDATORS: usize = 20;

/// Subcommands of `hearth ssv`.
#[derive(Subcommand)]
pub(crate) enum Command {
    /// Split validator keys among operators of SSV Network.
    ///
    /// This writes keyshares.json, which registers the validators in the web app of SSV Network. Each operator
    /// can decrypt only its own key share.
    ///
    /// Two signers with one key get it slashed. So first stop every other program that signs for these
    /// validators, permanently. This command checks it with your beacon node and the slashing protection file of
    /// that program. The validators must be silent for about 25 minutes, and the chain must finalize.
    Split(Box<SplitArguments>),
    /// Let operators of SSV Network create new validators.
    ///
    /// The validator key exists only as key shares: no operator has all of it, and neither do you. This writes
    /// a folder with the deposit, the key shares for the registration, and proofs for later changes.
    Dkg(Box<dkg::Arguments>),
    /// Sign again for validators from such a ceremony, or give them other operators.
    ///
    /// You need this if you registered another validator in the meantime, or if an operator leaves. The owner
    /// of the validators authorizes it with a wallet.
    Change(Box<change::Arguments>),
    /// Be an operator of SSV Network: make its key, register it, and follow it.
    ///
    /// The subcommands are for an operator whose duties your node performs. With the options instead, this command
    /// only takes part in key ceremonies, until Ctrl-C or SIGTERM. That is for an operator that another program runs.
    Operator(Box<operator::Arguments>),
    /// Check a file of key shares before you register it.
    ///
    /// With an execution client, this also checks the operators, the nonces and earlier registrations on the
    /// chain, and that no other program signs for the validators that are not registered yet.
    ///
    /// An operator can check its own key shares, with --operator-key-file.
    Check(CheckArguments),
    /// Check a file of key shares, and show the transaction that registers its validators.
    ///
    /// The wallet of the owner sends it. If the file needs several transactions, run the command again for each.
    ///
    /// Two signers with one key get it slashed. So this command refuses a validator of a cluster on this computer.
    /// With a beacon node, an active validator must be silent for about 25 minutes, and the chain must finalize.
    Register(register::Arguments),
    /// Find operators by name, check a choice of them, or get a committee suggested.
    Operators(operators::Arguments),
    /// Show the registration, balance and runway of a validator or of an owner.
    Status(chain::StatusArguments),
    #[command(flatten)]
    Manage(Box<manage::Command>),
}

/// Options of `hearth ssv split`.
#[derive(Args)]
pub(crate) struct SplitArguments {
    /// Folder with the keystores (keystore-*.json) and passwords (keystore-*.txt) of the validators.
    #[arg(long, value_name = "DIR", value_parser = path())]
    keys_dir: PathBuf,
    /// Indexes or public keys of the validators to split, with commas. Default: all of the folder
    ///
    /// An index needs --beacon-node. In a terminal, the command waits until you have removed these keys from the old
    /// validator client.
    #[arg(long, value_name = "INDEXES")]
    split_validators: Vec<String>,
    /// Number and public key of each operator: 4, 7, 10 or 13 of them.
    ///
    /// The key is the text that begins with LS0t, or a file with it. With an execution client, the number is
    /// enough.
    #[arg(
        long = "operator",
        num_args = 1..,
        value_name = "NUMBER[=KEY]",
        required_unless_present = "operators_from"
    )]
    operators: Vec<String>,
    /// Use the operators of this file of key shares, for example to make a new file with another nonce.
    #[arg(long, value_name = "FILE", conflicts_with = "operators", value_parser = path())]
    operators_from: Option<PathBuf>,
    /// Account that will register the validators.
    #[arg(long, value_name = "ADDRESS")]
    owner_address: Prefixed<OwnerAddress>,
    /// Number of validators that this account has registered so far. Removed ones count. Default: as on the
    /// chain.
    ///
    /// SSV Network calls it the nonce. With a wrong one, the registration costs its fee, and the operators
    /// ignore it.
    #[arg(long, value_name = "NUMBER", required_unless_present = "execution_client_rpc_endpoint")]
    owner_nonce: Option<u64>,
    /// New file.
    #[arg(long, default_value = "keyshares.json", value_name = "FILE", value_parser = path())]
    output_file: PathBuf,
    #[command(flatten)]
    handover: HandoverArguments,
    #[command(flatten)]
    chain: ChainArguments,
}

/// Options of `hearth ssv check`.
#[derive(Args)]
pub(crate) struct CheckArguments {
    /// The file, usually keyshares.json.
    #[arg(value_parser = path())]
    file: PathBuf,
    /// Also decrypt the key shares of the operator with this private key, such as encrypted_private_key.json.
    #[arg(long, value_name = "FILE", value_parser = path())]
    operator_key_file: Option<PathBuf>,
    /// Read the password of the private key from a text file instead of the terminal.
    #[arg(long, value_name = "FILE", requires = "operator_key_file", value_parser = path())]
    password_file: Option<PathBuf>,
    #[command(flatten)]
    beacon: BeaconArguments,
    #[command(flatten)]
    chain: ChainArguments,
}

pub(crate) fn run(command: Command) -> anyhow::Result<ExitCode> {
    match command {
        Command::Split(arguments) => split(&arguments),
        Command::Dkg(arguments) => dkg::run(&arguments),
        Command::Change(arguments) => change::run(&arguments),
        Command::Operator(arguments) => operator::run(&arguments),
        Command::Check(arguments) => check(&arguments),
        Command::Register(arguments) => register::run(&arguments),
        Command::Operators(arguments) => operators::run(&arguments),
        Command::Status(arguments) => chain::show_status(&arguments),
        Command::Manage(command) => manage::run(*command),
    }
}

fn split(arguments: &SplitArguments) -> anyhow::Result<ExitCode> {
    let SplitArguments { keys_dir, output_file, handover, chain, .. } = arguments;
    warn_after_sudo(output_file);
    check_output(output_file)?;
    let registration = registration(arguments)?;
    let choice = Choice::read(&arguments.split_validators, |indexes| handover.look_up(indexes))?;
    let (splitter, opened) = work("Opening the keystores", |progress| {
        KeySplitter::open(Some(&signer_program()), keys_dir, &choice.validators, None, output_file, progress)
    })??;
    output::warnings(&opened.left_out.iter().map(|file| format!("not split: {file}")).collect::<Vec<_>>());
    output::warnings(&opened.warnings);

    chain.check_terms(&registration, &opened.validators)?;
    if chain.is_given() {
        operators::show(&chain.review(&registration.operators)?);
    }
    choice.removal_step(keys_dir, &opened.validators)?;
    handover.check(&opened.validators, chain.url())?;
    let file = work("Encrypting the key shares", |progress| splitter.split(&registration, progress))??;
    output::line(format!("Wrote {} with the key shares of:\n", output_file.display()));
    output::line(describe(&file));
    output::line(format!(
        "\nNext steps\n  \
         1. Remove these keys from your old validator client permanently. Two signers with one key get it slashed.\n  \
         2. Compare the file with the chain, immediately before you register it:\n     \
         hearth ssv check {file} --execution-client URL\n  \
         3. Register the validators with hearth ssv register, or in the web app of SSV Network. Use this account:\n     \
         {owner}\n     \
         If it registers another validator first, this file is no longer valid. Then make a new one.\n\n\
         The operators keep their key shares. If you choose other operators later, enough of these can still\n\
         sign.",
        file = output::argument(output_file),
        owner = registration.owner,
    ));
    handover.advise();
    Ok(ExitCode::SUCCESS)
}

/// Operators and nonce from the options, and the rest from the chain.
fn registration(arguments: &SplitArguments) -> anyhow::Result<Registration> {
    let SplitArguments { operators, operators_from, owner_address, owner_nonce, handover, chain, .. } =
        arguments;
    let owner = match owner_address.on_network(handover.network.as_deref()) {
        Err(_) if handover.network.is_none() => {
            anyhow::bail!("the owner's address has the prefix of a chain. To compare it, add --network NETWORK")
        }
        owner => owner?,
    };

    let earlier = operators_from.as_deref().map(read_keyshares).transpose()?;
    let TypedOperators { complete: mut listed, numbers } = parse_operators(operators, chain.is_given())?;
    let mut nonce = owner_nonce.map(OwnerNonce::after);
    if nonce.is_none() || !numbers.is_empty() {
        let (known, next) = chain.look_up(&numbers, &owner)?;
        listed.extend(known);
        nonce = nonce.or(Some(next));
    }
    let operators = match earlier.as_ref().and_then(|file| file.validators().first()) {
        Some(first) => first.operators().clone(),
        None => Operators::sorted(listed)?,
    };
    Ok(Registration { operators, owner, first_nonce: nonce.unwrap_or(OwnerNonce::after(0)) })
}

fn check(arguments: &CheckArguments) -> anyhow::Result<ExitCode> {
    let CheckArguments { file, operator_key_file, password_file, beacon, chain } = arguments;
    let shares = read_keyshares(file)?;
    let own = match operator_key_file {
        Some(path) => Some(check_own_shares(&shares, &operator_key(path, password_file.as_deref())?)?),
        None => None,
    };
    output::line(format!("{} is valid. It has the key shares of:\n", file.display()));
    output::line(describe(&shares));
    if let Some(operator) = own {
        output::line(format!("\nOperator {operator} can decrypt its key share of each validator."));
    }
    if !shares.fits_one_registration() {
        output::warnings(&[
            "one transaction cannot register all of these validators, because their owners, operators or \
             nonces do not match. Make a new file for each group"
                .to_owned(),
        ]);
    }
    if chain.is_given() {
        output::line(format!("\n{}", chain.check(&shares, file, beacon)?));
    } else {
        output::line(
            "\nNot checked, because only the chain shows it: whether these are the keys of the operators,\n\
             whether they accept new validators, and whether the first nonce is the number of validators\n\
             that the owner has registered so far. Also not checked: whether another program signs for\n\
             these validators. Two signers with one key get it slashed.\n\
             To check it, add --execution-client with the address of an execution client.",
        );
    }
    Ok(ExitCode::SUCCESS)
}

/// Private key of an operator. Asks for its password if it needs one.
fn operator_key(path: &Path, password_file: Option<&Path>) -> anyhow::Result<OperatorPrivateKey> {
    let key = OperatorKeyFile::read(path)?;
    let password = if key.is_sealed() {
        secret(password_file, "Password of the operator key", "--password-file")?
    } else {
        Secret::from("")
    };
    Ok(key.open(&password)?)
}

/// Validators of a file, with owner and operators.
fn describe(file: &KeysharesFile) -> String {
    let validators = file.validators();
    let mut lines = Vec::new();
    for shares in validators.iter().take(SHOWN_VALIDATORS) {
        lines.push(format!("  nonce {:<6} {}", shares.nonce(), shares.validator()));
    }
    if let Some(more) = validators.len().checked_sub(SHOWN_VALIDATORS).filter(|more| *more > 0) {
        lines.push(format!("  … and {more} more"));
    }
    if let Some(first) = validators.first() {
        let ids: Vec<String> = first.operators().iter().map(|(id, _)| id.to_string()).collect();
        lines.push(format!("\n  owner     {}", first.owner()));
        lines.push(format!("  operators {}", ids.join(", ")));
        lines.push(format!("  needed    {} operators to sign", first.operators().set().threshold()));
    }
    lines.join("\n")
}
