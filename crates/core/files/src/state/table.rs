//! All files with state that only Hearth writes.

use std::fmt;
use std::path::Path;

/// Row of the table. As a path and as text, it is the name of the file.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct FileKind {
    name: &'static str,
    role: Role,
}

/// Parts that depend on a file.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Role {
    /// Only its own feature.
    Plain,
    /// Also that feature in a changed cluster, which gets a copy.
    Carried,
    /// Whether it is safe to start. Nothing starts in its folder while it cannot be read.
    Needed,
}

impl FileKind {
    /// Files with this role.
    pub fn with_role(role: Role) -> impl Iterator<Item = Self> {
        ALL.iter().copied().filter(move |kind| kind.role == role)
    }

    /// Name of the file.
    pub const fn name(self) -> &'static str {
        self.name
    }
}

impl AsRef<Path> for FileKind {
    fn as_ref(&self) -> &Path {
        Path::new(self.name)
    }
}

impl fmt::Display for FileKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}

macro_rules! table {
    ($($(#[$doc:meta])* $kind:ident: $name:literal, $role:ident;)*) => {
        $($(#[$doc])* pub const $kind: FileKind = FileKind { name: $name, role: Role::$role };)*

        pub(super) const ALL: &[FileKind] = &[$($kind),*];
    };
}

table! {
    // In the folder of a cluster.
    /// Exits that the owner requested. New key shares sign them too.
    EXITS: "exits.json", Carried;
    /// Facts about the node that the other operators may see.
    DISCLOSURE: "disclosure.json", Carried;
    /// Validators whose keys a ceremony of this node has generated.
    GENERATED_KEYS: "generated-keys.json", Carried;
    /// Plan of a shared stake, and the wallet of this operator.
    SHARED_PLAN: "shared-stake.json", Carried;
    /// Its trials, payments and proposals.
    SHARED_STATE: "shared-stake-state.json", Carried;
    /// Programs and surroundings of the operators, as the owner typed them in.
    DESCRIPTIONS: "operator-descriptions.json", Plain;
    /// Operators whose lock the owner has compared.
    CONFIRMED_OPERATORS: "confirmed-operators.json", Plain;
    /// Times of the last backup and of its last test.
    BACKUP_NOTES: "backup-notes.json", Plain;
    /// Places of the backups, to destroy them with replaced key shares.
    BACKUP_PLACES: "backup-places.json", Plain;
    /// Signed notes of the operators.
    NOTES: "notes.signed", Plain;
    /// Those that are too long for earlier versions.
    LONG_NOTES: "notes-long.signed", Plain;
    /// Agreement of the operators on a fee recipient.
    AGREED_FEES: "fee-recipient.signed", Plain;
    /// The same from before a change. Its signatures belong to the old lock.
    EARLIER_FEES: "previous-fee-recipient.signed", Plain;
    /// Validators that SSV Network runs.
    SSV_VALIDATORS: "ssv-validators.json", Plain;
    /// Seats, secrets of the invitations and the definition of a lobby.
    LOBBY: "gathering.cbor", Plain;
    /// The cluster before a change, whose key shares may still sign.
    PREVIOUS: "previous-cluster.json", Needed;
    /// Signed steps from the old key shares to the new ones.
    SWITCH_STEPS: "switch.signed", Needed;
    /// Proof that the key shares of this folder have stopped.
    REPLACED: "replaced.json", Needed;
    // In the data folder.
    /// Runs of the node, and whether its owner has stopped it or exported its key shares.
    LIFETIME: "lifetime.json", Needed;
    /// Current alerts, and the channels that have delivered them.
    ALERTS: "alerts.json", Plain;
    /// Notification channels.
    CHANNELS: "channels.sealed", Plain;
    /// Parameters of the chain at the last start.
    CHAIN: "chain.json", Plain;
    /// Plan of a committee of SSV Network.
    COMMITTEE_PLAN: "committee.json", Plain;
    /// Names of the committees that this node has planned.
    COMMITTEE_NAMES: "committee-names.json", Plain;
    /// Invitations to its seats, and the friends who have accepted them.
    COMMITTEE_INVITATIONS: "committee-invitations.cbor", Plain;
    /// Invitation that this node has accepted.
    COMMITTEE_SEAT: "committee-seat.cbor", Plain;
    /// Servers through which the node may send messages to operators.
    CONTACTS: "contacts.json", Plain;
    /// Skipped steps of the setup, and a planned consolidation.
    SETUP: "setup.json", Plain;
    /// Counter of the newest release manifest, and an unfinished update.
    UPDATES: "updates.json", Plain;
    /// Newest certificates of the publishers of releases and catalogues.
    CERTIFICATES: "certificates.json", Plain;
    /// Transactions that the owner has received, and their progress on the chain.
    STAKE: "stake.json", Plain;

/// Ethereum clients that Hearth runs, and the orders for their supervisor.
    CLIENTS: "clients.json", Plain;
    /// Their processes, as the supervisor reports them.
    CLIENTS_STATE: "clients-state.json", Plain;
    /// Counter of the newest catalogue of clients.
    CLIENTS_CATALOGUE: "clients-catalogue.json", Plain;
    // In the folder of the installation.
    /// Name of the entry in the keychain of the system.
    KEYCHAIN: "keychain.json", Needed;
}
