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
    /// Use your browser wallet, through a one-time page served on this computer. Default: print the
    /// values
    ///
    /// With BROWSER=none or on a headless computer, this only prints the page's URL.
    #[arg(long)]
    browser: bool,
    /// Write the values to a new file, in eth_sendTransaction or eth_signTypedData_v4 format.
    #[arg(long, value_name = "FILE", value_parser = path(), conflicts_with = "browser")]
    output_file: Option<PathBuf>,
    /// Don't ask whether to continue. This doesn't skip the test signature or any separate
    /// confirmation.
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
    /// Confirm that you've checked something that your node can't verify: a payment, a stake,
    /// each member's amount or an old wallet. Read its question first.
    #[arg(long)]
    pub(super) confirm_checked: bool,
}

#[derive(Args)]
pub(super) struct Reserved {
    /// Pay this member's amount into their reserve, because their wallet rejects ETH. Give a name
    /// or a wallet address.
    ///
    /// Your node does this automatically if it detects the rejection. The funds stay in the reserve
    /// until you run: hearth safe release
    #[arg(long = "reserve", value_name = "MEMBER")]
    pub(super) members: Vec<String>,
}

/// Subcommands that need a wallet.
#[derive(Subcommand)]
pub(super) enum WalletCommand {
    /// Prove that your wallet can sign for the Safe.
    ///
    /// You sign a test transaction that can never be executed and costs nothing. Nobody can pay in
    /// until every member has done this.
    Trial {
        /// Your wallet, if this node doesn't know it yet, for example on a new seat.
        #[arg(long, value_name = "ADDRESS", conflicts_with = "new_wallet")]
        wallet: Option<String>,
        /// Test a replacement wallet, before you run: hearth safe replace-wallet
        #[arg(long, value_name = "ADDRESS")]
        new_wallet: Option<String>,
        #[command(flatten)]
        signing: Signing,
    },
    /// Create the Safe. Only one member needs to do this, from any account.
    Create {
        /// Create this member's reserve instead, before you run: hearth safe release
        #[arg(long, value_name = "MEMBER")]
        reserve: Option<String>,
        #[command(flatten)]
        signing: Signing,
    },
    /// Pay your contribution into the Safe. You can't take it back on your own.
    ///
    /// Pay from the wallet that's listed for you in the plan. If you've already paid from an
    /// exchange, first run: hearth safe claim
    Pay {
        #[command(flatten)]
        checked: Checked,
        #[command(flatten)]
        signing: Signing,
    },
    /// What `hearth validator deposit send` does for a shared stake.
    #[command(skip)]
    Deposit { checked: Checked, signing: Signing, overrides: SharedOverrides },
    /// Sign another member's proposal.
    ///
    /// Your node rebuilds the transaction from its own copy of the plan, and shows each recipient.
    /// Signatures never expire.
    Sign {
        /// The proposal's hash, or the start of it, as shown by: hearth safe
        hash: String,
        /// Confirm that the refund assigns the funds of unknown origin to the members who paid
        /// them.
        #[arg(long)]
        confirm_assignment: bool,
        /// Confirm the replacement wallet. Get the address from its owner by phone, not from Hearth
        /// or a chat.
        #[arg(long, value_name = "ADDRESS")]
        new_wallet: Option<String>,
        /// Name or current wallet of the member who asked you for the replacement. Their share
        /// moves to the new wallet.
        #[arg(long, value_name = "MEMBER")]
        asked_by: Option<String>,
        #[command(flatten)]
        checked: Checked,
        #[command(flatten)]
        signing: Signing,
        #[command(flatten)]
        overrides: SharedOverrides,
    },
    /// Execute a proposal that has enough signatures. Only one member needs to do this, from any
    /// account.
    Execute {
        /// The proposal's hash, or the start of it, as shown by: hearth safe
        hash: String,
        #[command(flatten)]
        signing: Signing,
        #[command(flatten)]
        overrides: SharedOverrides,
    },
    /// Propose paying out the Safe's balance to all members, in proportion to their shares.
    /// Overpayments stay in the Safe.
    ///
    /// This pays out rewards, and also the stake after an exit. It's available once the full
    /// deposit is finalized. If your node can't prove that the shares are fair, use: hearth safe
    /// settle
    Payout {
        #[command(flatten)]
        checked: Checked,
        #[command(flatten)]
        reserved: Reserved,
        #[command(flatten)]
        signing: Signing,
    },
    /// Propose a payout with amounts that you enter, if your node can't work them out.
    ///
    /// Each signer confirms every member's amount. Afterward, nobody is owed anything from before,
    /// and whatever is left in the Safe belongs to all members in proportion to their shares.
    Settle {
        /// What a member is owed, including any overpayment, such as Maya=8. Members that you leave
        /// out get nothing.
        #[arg(value_name = "MEMBER=ETH", value_parser = input::assignment, required = true)]
        amounts: Vec<Assignment>,
        #[command(flatten)]
        checked: Checked,
        #[command(flatten)]
        reserved: Reserved,
        #[command(flatten)]
        signing: Signing,
    },
    /// Propose refunding overpayments, or all payments if the stake is still incomplete.
    ///
    /// After the first deposit, that 1 ETH is deducted proportionally from everyone who has paid.
    /// A refund of all payments includes the funds that you've claimed.
    Refund {
        /// Return only what members have paid above their contributions. This works at any time.
        #[arg(long)]
        excess: bool,
        /// Assign funds of unknown origin to a member, such as Maya=8. Each signer confirms this
        /// separately.
        #[arg(long, value_name = "MEMBER=ETH", value_parser = input::assignment)]
        assign: Vec<Assignment>,
        /// Confirm the assignment without being asked.
        #[arg(long)]
        confirm_assignment: bool,
        #[command(flatten)]
        checked: Checked,
        #[command(flatten)]
        reserved: Reserved,
        #[command(flatten)]
        signing: Signing,
    },
    /// What `hearth validator force-exit` does for a shared stake.
    #[command(skip)]
    ForceExit(Signing),
    /// Propose replacing a member's wallet. Their share moves to the new wallet.
    ///
    /// The member first tests the new wallet with hearth safe trial --new-wallet ADDRESS. If the
    /// old wallet is lost, another member has to make the proposal.
    ReplaceWallet {
        /// The member's name or current wallet.
        member: String,
        /// Address of the new wallet.
        new_wallet: String,
        #[command(flatten)]
        checked: Checked,
        #[command(flatten)]
        signing: Signing,
    },
    /// Propose paying a member's reserve to their wallet, once it accepts ETH or has been replaced.
    Release {
        /// The member's name or wallet.
        member: String,
        #[command(flatten)]
        signing: Signing,
    },
    /// Propose an empty transaction. Executing it invalidates all outstanding signatures.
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
    /// Submit a signature that you made with your wallet without --browser.
    Signed {
        /// The full hash that was printed with the typed data.
        #[arg(value_parser = input::hash)]
        hash: Root,
        /// The wallet's signature: 0x and 130 hex digits.
        #[arg(long, value_name = "HEX", value_parser = input::signature)]
        signature: String,
    },
    /// Tell your node that your payment wasn't sent and never will be, so that you can make
    /// another.
    NotSent {
        /// Don't ask for confirmation.
        #[arg(long)]
        yes: bool,
    },
    /// Claim the funds of unknown origin that you sent, for example from an exchange.
    ///
    /// Your node then only asks you for the remainder, and the first deposit can go ahead. The
    /// funds count as yours once the members who sign the deposit confirm your claim.
    Claim {
        /// The amount that arrived in the Safe, in ETH. Enter 0 if none of it is yours.
        #[arg(value_name = "ETH", value_parser = input::ether)]
        amount: Wei,
    },
    /// Dismiss the alert about missing or unverified funds. It comes back if the amount grows.
    Acknowledge,
    /// Confirm a replacement wallet in the Safe.
    ConfirmWallet {
        /// Name or previous wallet of the member who told you about the replacement.
        member: String,
        /// The full address. Get it from its owner by phone, not from a chat.
        address: String,
    },
    /// Rescan the Safe's history after an execution client has reported incorrect data.
    Reread {
        /// Don't ask for confirmation.
        #[arg(long)]
        yes: bool,
    },
    /// Export a proposal and its signatures as text, for members whose nodes aren't connected.
    ///
    /// Anyone with enough signatures can execute that proposal, but nothing else.
    Export {
        /// The proposal's hash, or the start of it. You can omit this if there's only one proposal.
        hash: Option<String>,
        /// Print the plan instead, for a member who has lost it.
        #[arg(long, conflicts_with = "hash")]
        plan: bool,
        /// Print your new wallet's test signature instead, for the member who will propose the
        /// replacement.
        #[arg(long, conflicts_with_all = ["hash", "plan"])]
        trial: bool,
    },
    /// Import text that another member has exported. This doesn't sign anything.
    Import {
        /// A file, or the text itself. Default: standard input
        #[arg(value_name = "FILE|TEXT")]
        source: Vec<String>,
        /// Import the plan, if your node has lost it.
        #[arg(long)]
        plan: bool,
        /// Your own wallet in that plan.
        #[arg(long, value_name = "ADDRESS", requires = "plan")]
        wallet: Option<String>,
        /// Accept the plan without asking whether its contributions are the ones you agreed on.
        #[arg(long, requires = "plan")]
        yes: bool,
    },
}
