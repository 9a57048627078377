//! The real command for each step of a practice run, ready to paste.
//!
//! Each command stays on one line, and names the practice run's data directory and state directory
//! as options. An exported variable would outlast the practice run. A real cluster that was created
//! in that shell would then lose the key that encrypts its keystore passwords.

use std::path::{Path, PathBuf};

use hearth_api::committee::CommitteeAction;
use hearth_api::rehearsal::{PracticeIzar, PracticeIzarStage, RehearsalState};
use hearth_api::shared_stake::SharedKind;
use hearth_types::{IZAR_DRAFTS_DATE, ValidatorIndex};

use super::step::{RunKind, Step};
use crate::output::argument;

/// The number of members in the suggested shared stake, who pay 8 ETH each.
const MEMBERS: usize = 4;
const OTHER_KINDS: &str =
    "Or type shared here to share a stake, or professionals to hire SSV operators.";

pub(super) struct Guide {
    /// The options that select the practice node.
    node_options: String,
    /// The directory for the user's backups, which survives the simulated loss of their computer.
    files: PathBuf,
    own_wallet: String,
    member_wallets: Vec<String>,
}

impl Guide {
    pub(super) fn new(state: &RehearsalState, state_dir: &Path) -> Self {
        let data_dir = argument(Path::new(&state.folder));
        Self {
            node_options: format!("--data-dir {data_dir} --state-dir {}", argument(state_dir)),
            files: PathBuf::from(&state.files),
            own_wallet: state.wallet.clone(),
            member_wallets: state
                .wallets
                .iter()
                .take(MEMBERS)
                .map(|wallet| wallet.address.clone())
                .collect(),
        }
    }

    pub(super) fn describe(&self, step: &Step) -> String {
        const DEPOSIT: &str = "validator deposit send --browser";
        match step {
            Step::Plan => format!("{}\n\n{OTHER_KINDS}", self.plan(RunKind::Friends)),
            Step::Invite => {
                "Your node has open invitations. To send them, type here: invite".to_owned()
            }
            Step::BackUp(_) => self.suggest(
                "Next, back up your key share",
                &format!("backup create {}", self.new_backup()),
            ),
            Step::FirstDeposit => self.suggest("Next, make the first deposit", DEPOSIT),
            Step::SecondDeposit => {
                self.suggest("The first deposit is finalized. Next, deposit the rest", DEPOSIT)
            }
            Step::Safe(kind) => self.safe_step(*kind),
            Step::Execute(hash) => self.suggest(
                "Your friends have signed. Next, execute the proposal",
                // The start of the hash is enough to identify the proposal.
                &format!("safe execute {:.22} --browser", hash.to_string()),
            ),
            Step::Committee(action) => self.committee_step(*action),
            Step::CommitteeDeposit(keyshares) => self.suggest(
                "Next, make the deposit",
                &format!("{DEPOSIT} --keyshares {}", argument(Path::new(keyshares))),
            ),
            Step::Explore { validator, kind } => self.things_to_try(*validator, *kind),
            Step::Izar(izar) => self.izar_step(izar),
            Step::Replace(seat) => self.suggest(
                "To give the lost operator's seat to someone new",
                &format!("cluster replace-operator {seat} --nickname Sam"),
            ),
            Step::Restore(backup) => self.restore(backup.as_deref()),
            Step::Finish => format!(
                "{}\n\nWhen you're done, press Ctrl-C here to delete the practice run.",
                self.suggest("Your validator has exited. To follow its stake", "status")
            ),
        }
    }

    pub(super) fn waiting(&self) -> String {
        self.suggest("There's no new command yet. To see what your node is waiting for", "status")
    }

    /// Formats a command for the practice node, below its purpose. `arguments` is the part after
    /// `hearth`.
    fn suggest(&self, purpose: &str, arguments: &str) -> String {
        format!("{purpose}:\n  hearth {arguments} {}", self.node_options)
    }

    /// A path for a backup that doesn't exist yet, as a shell argument.
    fn new_backup(&self) -> String {
        let mut paths =
            (1..=u16::MAX).map(|number| self.files.join(format!("sam-{number}.hearthbackup")));
        paths.find(|path| !path.exists()).map_or_else(|| "FILE".to_owned(), |path| argument(&path))
    }

    fn restore(&self, backup: Option<&str>) -> String {
        let Some(backup) = backup else {
            return self.suggest(
                "If you have a backup, restore it by replacing FILE with its path",
                "backup restore FILE",
            );
        };

        let file = argument(Path::new(backup));
        [
            self.suggest(
                "To check your backup without restoring it",
                &format!("backup test {file}"),
            ),
            self.suggest("To restore it on your new computer", &format!("backup restore {file}")),
        ]
        .join("\n\n")
    }

    /// The first command of a practice run.
    pub(super) fn plan(&self, kind: RunKind) -> String {
        let wallet = &self.own_wallet;
        let options = "--network practice --nickname Sam";
        match kind {
            RunKind::Friends => self.suggest(
                "To start with three friends and your own stake",
                &format!("cluster create family {options} --compounding --withdrawal-address {wallet}"),
            ),
            RunKind::SharedStake => {
                let members = self.member_wallets.iter().map(|member| format!(" --member {member}=8"));
                self.suggest(
                    "To share a stake with three friends through a Safe",
                    &format!("cluster create family {options}{} --wallet {wallet}", String::from_iter(members)),
                )
            }
            RunKind::Professionals => self.suggest(
                "To start with one friend and two professional operators",
                &format!(
                    "cluster plan me friend professional professional {options} --withdrawal-address {wallet}"
                ),
            ),
        }
    }

    fn safe_step(&self, kind: SharedKind) -> String {
        let (purpose, arguments) = match kind {
            SharedKind::Trial => {
                ("Next, prove that your wallet can sign for the Safe", "safe trial --browser")
            }
            SharedKind::Create => ("Next, create the Safe", "safe create --browser"),
            SharedKind::Pay => {
                ("Next, pay in your share. Your friends pay after you", "safe pay --browser")
            }
            SharedKind::Payout => {
                ("The stake is back in the Safe. Next, pay it out", "safe payout --browser")
            }
            _ => ("To see the next step of your shared stake", "safe"),
        };
        self.suggest(purpose, arguments)
    }

    fn committee_step(&self, action: CommitteeAction) -> String {
        const SEND: &str = "cluster committee send --browser";
        let key_backup = argument(&self.files.join("operator-key.json"));
        let (purpose, arguments) = match action {
            CommitteeAction::CreateKey => (
                "Next, create your operator key and its backup",
                format!("ssv operator create {key_backup}"),
            ),
            CommitteeAction::TestKeyBackup => {
                ("Next, test that backup", format!("backup test {key_backup}"))
            }
            CommitteeAction::CompareWords => (
                "Next, compare your words with the ones your friend sees",
                "cluster committee words".to_owned(),
            ),
            CommitteeAction::SetAccount => {
                ("Next, set your account", format!("cluster committee account {}", self.own_wallet))
            }
            CommitteeAction::RegisterOperator => ("Next, register your operator", SEND.to_owned()),
            CommitteeAction::AdmitOwner => {
                ("Next, let your account use that operator", SEND.to_owned())
            }
            CommitteeAction::Choose => (
                "Next, choose the professional operators",
                "cluster committee choose --load-directory".to_owned(),
            ),
            CommitteeAction::Begin => {
                ("Next, start the key ceremony", "cluster committee begin".to_owned())
            }
            CommitteeAction::Backup => (
                "Next, back up the proofs",
                format!("cluster committee backup {}", argument(&self.files)),
            ),
            CommitteeAction::Register => ("Next, register the validator", SEND.to_owned()),
            CommitteeAction::SetClient
            | CommitteeAction::Invite
            | CommitteeAction::SetFeeRecipient
            | CommitteeAction::Deposit => ("To see your next step", "cluster committee".to_owned()),
        };
        self.suggest(purpose, &arguments)
    }

    fn izar_step(&self, izar: &PracticeIzar) -> String {
        match &izar.stage {
            PracticeIzarStage::Opening => self.suggest(
                &format!(
                    "Izar is scheduled. It follows the drafts of {IZAR_DRAFTS_DATE}.\n\
                 Registration opens in half a minute. To see what the upgrade needs"
                ),
                "status",
            ),
            PracticeIzarStage::Register { file, .. } => self.suggest(
                "The practice run has created a new key, in place of the deposit tool, so you\n\
                 have no SHA-256 to compare. Next, register that key",
                &format!("validator register-key {} --browser", argument(Path::new(file))),
            ),
            PracticeIzarStage::Finalizing => {
                self.suggest("The registration is being finalized. To follow it", "status")
            }
            PracticeIzarStage::Split => self.suggest(
                &format!("Next, split the key. Its password is \"{}\"", izar.password),
                &format!("keys split-xmss {}", argument(Path::new(&izar.keystores))),
            ),
            PracticeIzarStage::Forking => self.suggest(
                "The split is ready, so Izar begins in half a minute. To see the split",
                "keys",
            ),
            PracticeIzarStage::Signing => self.suggest(
                "Your validator has attested with its new key. To see how it's doing",
                "status",
            ),
            PracticeIzarStage::TooLate => self
                .suggest("Izar began before the split was ready. To see what that means", "status"),
        }
    }

    fn things_to_try(&self, validator: ValidatorIndex, kind: RunKind) -> String {
        let money = match kind {
            RunKind::Friends | RunKind::Professionals => self.suggest(
                "To see what you can do with its stake",
                &format!("validator show {validator}"),
            ),
            RunKind::SharedStake => self.suggest("To see your share of the stake", "safe"),
        };
        // Professionals exit a validator when its owner's wallet asks them to.
        let wallet = if kind == RunKind::Professionals { " --browser" } else { "" };
        let izar = if kind == RunKind::Friends {
            "\nTo take the validator through the Izar upgrade, type here: izar"
        } else {
            ""
        };
        [
            self.suggest("Your validator is active. To see how it's doing", "status"),
            money,
            format!(
                "To practice an outage or a loss, type here: stop 2, lose 2 or lose computer{izar}"
            ),
            self.suggest(
                "To finish, exit the validator",
                &format!("validator exit {validator}{wallet}"),
            ),
        ]
        .join("\n\n")
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::rehearsal::PracticeWallet;
    use hearth_types::typed::{PRACTICE_WALLETS, checksum_address};
    use hearth_types::{ClusterId, Root, Wei};

    use super::*;

    #[test]
    fn every_step_has_commands_that_parse_and_name_both_directories() {
        let wallets = PRACTICE_WALLETS.map(|wallet| PracticeWallet {
            name: None,
            address: checksum_address(&wallet),
            balance_wei: Wei::ZERO,
        });
        let state = RehearsalState {
            folder: "run/node".into(),
            files: "run/files".into(),
            wallet: wallets[0].address.clone(),
            wallets: wallets.into(),
            ..RehearsalState::default()
        };
        let guide = Guide::new(&state, Path::new("run/state"));

        let plans = [RunKind::SharedStake, RunKind::Professionals].map(|kind| guide.plan(kind));
        for text in all_steps().iter().map(|step| guide.describe(step)).chain(plans) {
            let (commands, prose): (Vec<_>, Vec<_>) =
                text.lines().partition(|line| line.starts_with("  "));
            assert!(!commands.is_empty(), "{text}");
            assert!(
                prose.iter().all(|line| line.len() <= 80 && !line.contains("export")),
                "{text}"
            );
            for command in commands {
                assert!(
                    command.ends_with(" --data-dir run/node --state-dir run/state"),
                    "{command}"
                );
                let parsed =
                    crate::commands::tree().try_get_matches_from(command.split_whitespace());
                assert!(parsed.is_ok(), "{command}: {parsed:?}");
            }
        }
    }

    fn all_steps() -> Vec<Step> {
        let validator = ValidatorIndex::new(7);
        let mut steps = vec![
            Step::Plan,
            Step::BackUp(ClusterId::new([1; 32])),
            Step::FirstDeposit,
            Step::SecondDeposit,
            Step::Execute(Root::new([2; 32])),
            Step::CommitteeDeposit("keyshares.json".into()),
            Step::Explore { validator, kind: RunKind::Friends },
            Step::Explore { validator, kind: RunKind::SharedStake },
            Step::Explore { validator, kind: RunKind::Professionals },
            Step::Replace(2),
            Step::Restore(None),
            Step::Restore(Some("sam.hearthbackup".into())),
            Step::Finish,
        ];

        let kinds = [
            SharedKind::Trial,
            SharedKind::Create,
            SharedKind::Pay,
            SharedKind::Payout,
            SharedKind::Refund,
        ];
        steps.extend(kinds.map(Step::Safe));

        let stages = [
            PracticeIzarStage::Opening,
            PracticeIzarStage::Register { validator: String::new(), file: "key.json".into() },
            PracticeIzarStage::Finalizing,
            PracticeIzarStage::Split,
            PracticeIzarStage::Forking,
            PracticeIzarStage::Signing,
            PracticeIzarStage::TooLate,
        ];
        steps.extend(stages.map(|stage| {
            Step::Izar(PracticeIzar {
                stage,
                keystores: "keys".into(),
                password: "test password".into(),
            })
        }));

        let actions = "set_client create_key test_key_backup compare_words set_account register_operator admit_owner \
                       choose begin backup register";
        steps.extend(
            actions
                .split(' ')
                .map(|action| Step::Committee(serde_json::from_value(action.into()).unwrap())),
        );
        steps
    }
}
