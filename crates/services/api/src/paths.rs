//! Says which computer each path in a request belongs to, for when the app and the node run on
//! different computers.
//!
//! The match in [`Request::paths`] has no default, so a new command doesn't compile until it's
//! listed there.

use serde::{Deserialize, Serialize};

use crate::commands::{CommitteeRequest, Request, SsvOperatorRequest};
use crate::split::OldClientAction;

/// The largest file that can be transferred between the two computers.
pub const MAX_FILE_BYTES: u64 = 256 << 20;

/// The kinds of files that belong on the app's computer.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum FileKind {
    Backup,
    Invitation,
    Definition,
    OperatorKey,
    /// The node writes these to a directory, and they are transferred as one archive.
    CeremonyFiles,
    /// The keystores to split. They're transferred as one archive, and the node reads a directory.
    Keystores,
    /// The encrypted copy of keys that are taken out of an old validator client.
    KeyCopy,
    /// An old validator client's signing history.
    SigningHistory,
    /// The fee recipients that Charon 2 operators have signed.
    ProposerConfig,
}

impl FileKind {
    pub const ALL: [Self; 9] = [
        Self::Backup,
        Self::Invitation,
        Self::Definition,
        Self::OperatorKey,
        Self::CeremonyFiles,
        Self::Keystores,
        Self::KeyCopy,
        Self::SigningHistory,
        Self::ProposerConfig,
    ];

    /// Whether the node writes a directory, which the app saves as one archive.
    pub const fn is_saved_as_archive(self) -> bool {
        matches!(self, Self::CeremonyFiles | Self::KeyCopy)
    }

    /// Usual name of the file.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Backup => "hearth.hearthbackup",
            Self::Invitation => "seat.hearthinvite",
            Self::Definition => "cluster-definition.json",
            Self::OperatorKey => "ssv-operator.json",
            Self::CeremonyFiles => "ssv-validator.zip",
            Self::Keystores => "keystores",
            Self::KeyCopy => "hearth-key-copy.zip",
            Self::SigningHistory => "signing-history.json",
            Self::ProposerConfig => "proposer-config.json",
        }
    }

    pub const fn max_bytes(self) -> u64 {
        match self {
            Self::Backup | Self::SigningHistory => MAX_FILE_BYTES,
            Self::Definition | Self::CeremonyFiles | Self::ProposerConfig => 64 << 20,
            Self::Invitation | Self::OperatorKey | Self::Keystores | Self::KeyCopy => 4 << 20,
        }
    }
}

/// Where the paths in one request point. The string is the name of the JSON field with the path.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Paths {
    /// The request has none.
    None,
    /// All are on the node's computer, next to the old validator client or the Ethereum clients.
    OfNode,
    /// The node reads the file in this field, which is on the app's computer.
    FromApp(&'static str, FileKind),
    /// Like `FromApp` if the owner chose the file in a dialog. A path that they typed is on the
    /// node's computer.
    FromEither(&'static str, FileKind),
    /// The field `files` lists keystores on the app's computer. The node reads them from the
    /// directory in `folder`.
    KeystoresFromApp,
    /// The node writes the file in this field, which belongs on the app's computer.
    ToApp(&'static str, FileKind),
}

impl Request {
    /// Returns which computer this request's paths belong to.
    pub fn paths(&self) -> Paths {
        match self {
            Self::BackUp(_) => Paths::ToApp("path", FileKind::Backup),
            Self::PractiseRestore(_) | Self::BringBack(_) => {
                Paths::FromApp("path", FileKind::Backup)
            }
            Self::SaveInvite(_) => Paths::ToApp("path", FileKind::Invitation),
            Self::ReadInvite(request) if request.file.is_none() => Paths::None,
            Self::ReadInvite(_) => Paths::FromApp("file", FileKind::Invitation),
            Self::SetDefinition(request)
                if request.source.is_empty() || request.source.contains("://") =>
            {
                Paths::None
            }
            Self::SetDefinition(_) => Paths::FromApp("source", FileKind::Definition),
            Self::LoadProposerConfig(_) => Paths::FromApp("path", FileKind::ProposerConfig),
            Self::SsvOperator(request) => operator_request_paths(request),
            Self::Committee(request) => committee_request_paths(request),

            Self::OpenKeystores(request) => keystore_paths(&request.files),
            Self::SsvOpenKeystores(request) => keystore_paths(&request.files),
            Self::OldClient(request) => old_client_paths(&request.action),
            Self::BeginCeremony(_) => Paths::FromEither("history", FileKind::SigningHistory),

            Self::MoveIn(_)
            | Self::SlashingImport(_)
            | Self::SlashingExport(_)
            | Self::SsvStart(_)
            | Self::SuggestClients(_)
            | Self::ChangeClients(_)
            | Self::CheckDeposit(_)
            | Self::PrepareStake(_) => Paths::OfNode,

            Self::Status(_)
            | Self::Cluster(_)
            | Self::Alerts(_)
            | Self::Snooze(_)
            | Self::SetCause(_)
            | Self::Logs(_)
            | Self::Checks(_)
            | Self::Readiness(_)
            | Self::ChooseIzar(_)
            | Self::Duties(_)
            | Self::ExplainDuty(_)
            | Self::History(_)
            | Self::Trends(_)
            | Self::Performance(_)
            | Self::Watch(_)
            | Self::Diversity(_)
            | Self::WhatIf(_)
            | Self::Charter(_)
            | Self::ChangeCharter(_)
            | Self::MonthlyReport(_)
            | Self::DescribeOperator(_)
            | Self::Disclosure(_)
            | Self::Disclose(_)
            | Self::Exit(_)
            | Self::SetFeeRecipient(_)
            | Self::Away(_)
            | Self::AllowContact(_)
            | Self::Drill(_)
            | Self::PlanSplits(_)
            | Self::ChangeSplits(_)
            | Self::UploadSplit(_)
            | Self::FindBeacons(_)
            | Self::SearchHome(_)
            | Self::Settings(_)
            | Self::ChangeSettings(_)
            | Self::Config(_)
            | Self::ChangeConfig(_)
            | Self::SkipStep(_)
            | Self::PlanConsolidation(_)
            | Self::Display(_)
            | Self::ChangeDisplay(_)
            | Self::ClientLog(_)
            | Self::Channels(_)
            | Self::SetChannel(_)
            | Self::RemoveChannel(_)
            | Self::TestChannel(_)
            | Self::SetQuietHours(_)
            | Self::SetDigest(_)
            | Self::SetHeartbeat(_)
            | Self::MuteKind(_)
            | Self::Keys(_)
            | Self::Progress(_)
            | Self::ConfirmClient(_)
            | Self::ConfirmLostShare(_)
            | Self::DestroyOldShares(_)
            | Self::Deposit(_)
            | Self::AnnounceDeposit(_)
            | Self::ConfirmOperator(_)
            | Self::PlanDeposits(_)
            | Self::SignDeposits(_)
            | Self::FetchDeposits(_)
            | Self::Stake(_)
            | Self::ReportStake(_)
            | Self::RecordValidator(_)
            | Self::StakeAddress(_)
            | Self::SharedStake(_)
            | Self::PrepareShared(_)
            | Self::ChangeShared(_)
            | Self::FindKeystores(_)
            | Self::Forming(_)
            | Self::PlanCluster(_)
            | Self::PlanChange(_)
            | Self::SetReach(_)
            | Self::LinkCode(_)
            | Self::ReadChange(_)
            | Self::TakeSeat(_)
            | Self::PrepareRecord(_)
            | Self::NameSeat(_)
            | Self::ReopenSeat(_)
            | Self::Agree(_)
            | Self::SetReady(_)
            | Self::LeaveForming(_)
            | Self::PlanSeats(_)
            | Self::Ssv(_)
            | Self::SsvDirectory(_)
            | Self::SsvStop(_)
            | Self::SsvFollow(_)
            | Self::Slashing(_)
            | Self::Resume(_)
            | Self::Update(_)
            | Self::Restart(_)
            | Self::Stop(_) => Paths::None,
        }
    }
}

const fn keystore_paths(files_of_app: &[String]) -> Paths {
    if files_of_app.is_empty() { Paths::OfNode } else { Paths::KeystoresFromApp }
}

fn old_client_paths(action: &OldClientAction) -> Paths {
    use OldClientAction::{
        Check, CheckBlocks, ClientStopped, Connect, Delete, Find, PutBack, ReopenCopy, StateGone,
        WriteCopy,
    };
    match action {
        Connect { .. } => Paths::OfNode,
        WriteCopy { .. } => Paths::ToApp("folder", FileKind::KeyCopy),
        ReopenCopy { files, .. } | PutBack { files, .. } => keystore_paths(files),
        Find | CheckBlocks | Delete | ClientStopped | StateGone | Check => Paths::None,
    }
}

const fn operator_request_paths(request: &SsvOperatorRequest) -> Paths {
    use SsvOperatorRequest::{Backup, BackupWithSettings, Create, Import, Prepare, TestBackup};
    match request {
        Create { .. } | Backup { .. } | BackupWithSettings { .. } => {
            Paths::ToApp("file", FileKind::OperatorKey)
        }
        // An SSV node's settings file refers to other files next to it.
        Import { .. } => Paths::FromEither("file", FileKind::OperatorKey),
        TestBackup { .. } => Paths::FromApp("file", FileKind::OperatorKey),
        Prepare { .. } => Paths::None,
    }
}

const fn committee_request_paths(request: &CommitteeRequest) -> Paths {
    match request {
        CommitteeRequest::Backup { .. } => Paths::ToApp("folder", FileKind::CeremonyFiles),
        CommitteeRequest::Show
        | CommitteeRequest::Refresh
        | CommitteeRequest::Plan { .. }
        | CommitteeRequest::Join { .. }
        | CommitteeRequest::Reopen { .. }
        | CommitteeRequest::ConfirmWords { .. }
        | CommitteeRequest::SetAccount { .. }
        | CommitteeRequest::Choose { .. }
        | CommitteeRequest::Begin { .. }
        | CommitteeRequest::Quote { .. }
        | CommitteeRequest::Prepare { .. }
        | CommitteeRequest::Cancel { .. } => Paths::None,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::message::Role;

    #[test]
    fn table_names_the_field_that_has_the_file_of_the_app() {
        let definition = |source| json!({"source": source, "peers": []});
        for (command, request, expected) in [
            ("back_up", json!({"path": "/a", "passphrase": ""}), "to /a"),
            ("practise_restore", json!({"path": "/a", "passphrase": ""}), "from /a"),
            ("bring_back", json!({"path": "/a", "passphrase": "", "confirmed": true}), "from /a"),
            ("save_invite", json!({"seat": 2, "path": "/a"}), "to /a"),
            ("read_invite", json!({"link": "", "file": "/a"}), "from /a"),
            ("read_invite", json!({"link": "hearth://join/1/a"}), "None"),
            ("set_definition", definition("/a"), "from /a"),
            ("set_definition", definition("https://a.example"), "None"),
            ("set_definition", definition(""), "None"),
            ("load_proposer_config", json!({"path": "/a"}), "from /a"),
            ("ssv_operator", json!({"action": "create", "file": "/a", "password": ""}), "to /a"),
            ("ssv_operator", json!({"action": "import", "file": "/a", "password": ""}), "from /a"),
            ("committee", json!({"action": "backup", "folder": "/a"}), "to /a"),
            ("move_in", json!({"path": "/a", "confirmed": true}), "OfNode"),
            ("open_keystores", json!({"folder": "/a"}), "OfNode"),
            ("open_keystores", json!({"files": ["/a"]}), "KeystoresFromApp"),
            (
                "old_client",
                json!({"validators": [], "action": "write_copy", "folder": "/a", "password": ""}),
                "to /a",
            ),
            ("begin_ceremony", json!({"history": "/a"}), "from /a"),
        ] {
            let found = match Request::read(Role::Window, command, request.clone()).unwrap().paths()
            {
                Paths::FromApp(field, _) | Paths::FromEither(field, _) => {
                    format!("from {}", request[field].as_str().unwrap())
                }
                Paths::ToApp(field, _) => format!("to {}", request[field].as_str().unwrap()),
                other => format!("{other:?}"),
            };
            assert_eq!(found, expected, "{command} {request}");
        }
    }
}
