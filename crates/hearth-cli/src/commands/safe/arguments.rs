//! Subcommands and options of `hearth safe`.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use hearth_api::deposit::DepositCheck;
use hearth_types::{Root, Wei};

use super::input;
use super::input::Assignment;
use crate::commands::validator::deposit::overrides::SharedOverrides;
use crate::given::path;
use crate::node::NodeArguments;
use crate::node::which::ClusterArguments;
use crate::wallet::WalletArguments;

/// Options of `hearth safe`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    pub(super) command: Option<Command>,
    #[command(flatten)]
    pub(super) node: NodeArguments,
    #[command(flatten)]
    pub(super) which: ClusterArguments,
}

#[derive(Subcommand)]
pub(super) enum Command {
    #[command(flatten)]
    Wallet(WalletCommand),
    #[command(flatten)]
    Node(NodeCommand),
}

/// The way to a member's wallet, which is never a Safe.
#[derive(Args)]
pub(crate) struct Signing {
    /// Use the wallet of your browser, from a one-time page on this computer. Default: print the values
    ///
    /// With BROWSER=none or without a screen, the page's address is only printed.
    #[arg(long)]
    browser: bool,
    /// Write the values to a new file, in the form of eth_sendTransaction or eth_signTypedData_v4.
    #[arg(long, value_name = "FILE", value_parser = path(), conflicts_with = "browser")]
    output_file: Option<PathBuf>,
    /// Do not ask whether to continue. It skips no trial, and gives no separate confirmation.
    #[arg(long)]
    pub(super) yes: bool,
}

impl Signing {
    pub(crate) fn new(wallet: &WalletArguments, yes: bool) -> Self {
        Self { browser: wallet.browser, output_file: wallet.output_file.clone(), yes }
    }

    pub(super) fn wallet(&self) -> WalletArguments {
        WalletArguments { browser: self.browser, safe: None, output_file: self.output_file.clone() }
    }
}

#[derive(Args)]
pub(super) struct Checked {
    /// Confirm that you have checked what the node cannot: a payment, a stake or an old wallet. Read its question first.
    #[arg(long)]
    pub(super) confirm_checked: bool,
}

#[derive(Args)]
pub(super) struct Reserved {
    /// Pay this member's amount into their reserve, because their wallet rejects ETH. A name or a wallet.
    ///
    /// The node does so by itself if it sees the rejection. The money waits there for: hearth safe release
    #[arg(long = "reserve", value_name = "MEMBER")]
    pub(super) members: Vec<String>,
}

/// Subcommands that need a wallet.
#[derive(Subcommand)]
pub(super) enum WalletCommand {
    /// Prove that your wallet can sign for the Safe.
    ///
    /// It signs a transaction that can never run, which costs nothing. Payments open only after all trials.
    Trial {
        /// Your wallet, if this node doesn't know it yet, for example on a new seat.
        #[arg(long, value_name = "ADDRESS", conflicts_with = "new_wallet")]
        wallet: Option<String>,
        /// Prove another wallet, for: hearth safe replace-wallet
        #[arg(long, value_name = "ADDRESS")]
        new_wallet: Option<String>,
        #[command(flatten)]
        signing: Signing,
    },
    /// Create the Safe. One member does this, from any account.
    Create {
        /// Create the reserve of this member instead, for: hearth safe release
        #[arg(long, value_name = "MEMBER")]
        reserve: Option<String>,
        #[command(flatten)]
        signing: Signing,
    },
    /// Pay your part into the Safe. You cannot take it back alone.
    ///
    /// Pay from your wallet in the plan. If you have already paid from an exchange, first use: hearth safe claim
    Pay {
        #[command(flatten)]
        checked: Checked,
        #[command(flatten)]
        signing: Signing,
    },
    /// Propose the next deposit: 1 ETH first, and 31 ETH once that is final.
    #[command(hide = true)]
    Deposit {
        #[command(flatten)]
        checked: Checked,
        #[command(flatten)]
        signing: Signing,
        #[command(flatten)]
        overrides: SharedOverrides,
    },
    /// Sign the proposal of another member.
    ///
    /// Your node builds the transaction from its own plan, and shows each recipient. A signature never expires.
    Sign {
        /// Hash of the proposal or its beginning, from: hearth safe
        hash: String,
        /// Confirm that a refund gives the money of unknown origin to the members who have paid it.
        #[arg(long)]
        confirm_assignment: bool,
        /// Confirm the wallet that replaces one. Get it from its owner by phone, not from Hearth or a chat.
        #[arg(long, value_name = "ADDRESS")]
        new_wallet: Option<String>,
        /// Name or present wallet of the member who has asked you for that. The new wallet gets their part.
        #[arg(long, value_name = "MEMBER")]
        asked_by: Option<String>,
        #[command(flatten)]
        checked: Checked,
        #[command(flatten)]
        signing: Signing,
        #[command(flatten)]
        overrides: SharedOverrides,
    },
    /// Send a proposal that has enough signatures. One member does this, from any account.
    Execute {
        /// Hash of the proposal or its beginning, from: hearth safe
        hash: String,
        #[command(flatten)]
        signing: Signing,
        #[command(flatten)]
        overrides: SharedOverrides,
    },
    /// Propose to pay the Safe's balance to all members, by their parts. Overpayments stay in the Safe.
    ///
    /// This pays out rewards, and after the exit the stake. It opens once the whole stake is final.
    Payout {
        #[command(flatten)]
        checked: Checked,
        #[command(flatten)]
        reserved: Reserved,
        #[command(flatten)]
        signing: Signing,
    },
    /// Propose to return overpayments, or all payments while the stake is incomplete.
    ///
    /// After the first deposit, all who have paid bear that 1 ETH in proportion.
    Refund {
        /// Return only what members have paid above their contributions. This works at any time.
        #[arg(long)]
        excess: bool,
        /// Name the owner of money of unknown origin, such as Maya=8. Each signer confirms it separately.
        #[arg(long, value_name = "MEMBER=ETH", value_parser = input::assignment)]
        assign: Vec<Assignment>,
        /// Confirm the assignment without a question.
        #[arg(long)]
        confirm_assignment: bool,
        #[command(flatten)]
        reserved: Reserved,
        #[command(flatten)]
        signing: Signing,
    },
    /// Propose that the Safe exits the validator. This is permanent.
    ///
    /// It needs no key shares, and costs a fee. While the nodes can sign together, use: hearth validator exit
    #[command(alias = "exit", hide = true)]
    ForceExit(Signing),
    /// Propose to replace the wallet of a member. The new one gets its part.
    ///
    /// Its owner proves it first, with hearth safe trial --new-wallet ADDRESS. If the old wallet is lost, another
    /// member proposes.
    ReplaceWallet {
        /// Name of the member, or their present wallet.
        member: String,
        /// Address of the new wallet.
        new_wallet: String,
        #[command(flatten)]
        checked: Checked,
        #[command(flatten)]
        signing: Signing,
    },
    /// Propose to pay a member's reserve to their wallet, once it accepts ETH or is replaced.
    Release {
        /// Name or wallet of the member.
        member: String,
        #[command(flatten)]
        signing: Signing,
    },
    /// Propose an empty transaction, whose execution withdraws all signatures.
    Cancel(Signing),
}

impl WalletCommand {
    pub(super) fn overrides(&self) -> Vec<DepositCheck> {
        match self {
            Self::Deposit { overrides, .. }
            | Self::Sign { overrides, .. }
            | Self::Execute { overrides, .. } => overrides.checks(),
            _ => Vec::new(),
        }
    }
}

/// Subcommands that need only the node.
#[derive(Subcommand)]
pub(super) enum NodeCommand {
    /// Give the node a signature that your wallet has made without --browser.
    Signed {
        /// The whole hash that was printed with the typed data.
        #[arg(value_parser = input::hash)]
        hash: Root,
        /// The wallet's signature: 0x and 130 digits.
        #[arg(long, value_name = "HEX", value_parser = input::signature)]
        signature: String,
    },
    /// Tell the node that your payment was not sent and never will be, so that it allows another one.
    NotSent {
        /// Do not ask for a confirmation.
        #[arg(long)]
        yes: bool,
    },
    /// Say how much of the money of unknown origin you sent, for example from an exchange.
    ///
    /// Your node then asks only for the rest. The money counts as yours once the signers of the deposit confirm it.
    Claim {
        /// The amount that arrived in the Safe, in ETH. Enter 0 if none of it is yours.
        #[arg(value_name = "ETH", value_parser = input::ether)]
        amount: Wei,
    },
    /// End the alert about missing or unverified money. It returns if the amount grows.
    Acknowledge,
    /// Confirm a wallet that has replaced one in the Safe.
    ConfirmWallet {
        /// Name or earlier wallet of the member who has told you of it.
        member: String,
        /// The whole address. Get it from its owner by phone, not from a chat.
        address: String,
    },
    /// Read the Safe's history again, after an execution client has reported wrong data.
    Reread {
        /// Do not ask for a confirmation.
        #[arg(long)]
        yes: bool,
    },
    /// Print a proposal with its signatures as text, for members whose nodes are not connected.
    ///
    /// Anyone with enough signatures can execute that proposal, and nothing else.
    Export {
        /// Hash of the proposal or its beginning. Default: the only one
        hash: Option<String>,
        /// Print the plan instead, for a member who has lost it.
        #[arg(long, conflicts_with = "hash")]
        plan: bool,
        /// Print the trial of your new wallet instead, for the member who proposes it.
        #[arg(long, conflicts_with_all = ["hash", "plan"])]
        trial: bool,
    },
    /// Read such a text from another member. This signs nothing.
    Import {
        /// A file, or the text itself. Default: the standard input
        #[arg(value_name = "FILE|TEXT")]
        source: Vec<String>,
        /// The text is the plan, which this node has lost.
        #[arg(long)]
        plan: bool,
        /// Your own wallet in that plan.
        #[arg(long, value_name = "ADDRESS", requires = "plan")]
        wallet: Option<String>,
        /// Take the plan without asking whether its parts are the agreed ones.
        #[arg(long, requires = "plan")]
        yes: bool,
    },
}
