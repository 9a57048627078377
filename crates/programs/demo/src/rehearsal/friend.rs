//! Plays a *friend* in a practice run: the person at one of the other operators' nodes, who goes
//! along with what the user proposes. Like the app, it controls its node only through the local
//! socket.

use std::path::{Path, PathBuf};

use hearth_api::client::Client;
use hearth_api::cluster::ClusterReply;
use hearth_api::commands::{
    BackUpRequest, ClusterRequest, ConfirmWordsRequest, DestroyOldSharesRequest, ExitRequest,
    FormingRequest, KeysRequest, LeaveFormingRequest, ReadChangeRequest, SetFeeRecipientRequest,
    SetReadyRequest, StatusRequest, TakeSeatRequest, TestBackupRequest,
};
use hearth_api::error::UiError;
use hearth_api::exit::{ExitDetail, ExitStage};
use hearth_api::feature::Feature;
use hearth_api::forming::{Forming, FormingStage};
use hearth_api::keys::{DUTIES_BEFORE_DESTROYING, KeyGeneration, OldKeyShare};
use hearth_api::message::Role;
use hearth_api::view::ClusterView;
use hearth_sim::http::SharedChain;
use hearth_types::ClusterId;
use tokio::sync::watch;

use super::POLL_INTERVAL;
use super::checklist::{FriendSeat, unfinished_committee};
use super::member::Member;
use crate::new_keys::accept_offers;

/// Passphrase of the backups in a practice run. They protect nothing of value.
pub const PASSPHRASE: &str = "only a rehearsal";
/// How many polls in a row can fail before the user is shown the reason. A node that's starting
/// refuses requests for a moment.
const QUIET_FAILURES: u32 = 20;

/// Facts that a friend would read out on the phone.
#[derive(Clone, Default)]
pub(super) struct Report {
    /// The words that the friend's node shows, for the user to compare with their own.
    pub(super) words: Vec<String>,
    /// Why the friend can't take their next step.
    pub(super) problem: Option<String>,
}

/// The person at one practice operator's node.
pub(super) struct Friend {
    data_folder: PathBuf,
    /// Folder for its backups.
    files: PathBuf,
    /// Used only to send the transactions of the friend's wallet.
    chain: SharedChain,
    /// The friend's progress in setting up an SSV committee.
    seat: FriendSeat,
    report: watch::Sender<Report>,
    /// Invitation link of the last cluster change that the friend accepted.
    accepted: Option<String>,
    /// The words of the last step in handing over keys for Izar, until the splits are ready.
    split_words: Vec<String>,
}

impl Friend {
    pub(super) const fn new(
        data_folder: PathBuf,
        files: PathBuf,
        chain: SharedChain,
        seat: FriendSeat,
        report: watch::Sender<Report>,
    ) -> Self {
        Self { data_folder, files, chain, seat, report, accepted: None, split_words: Vec::new() }
    }

    /// Takes each step that the node offers, until the future is dropped.
    pub(super) async fn run(mut self) {
        let mut failures = 0_u32;
        loop {
            let error = match Client::connect(&self.data_folder, Role::Window).await {
                Ok(mut node) => self.act(&mut node).await.err(),
                // A stopped node is already shown as stopped, so this isn't reported as a problem.
                Err(_) => None,
            };

            failures = if error.is_some() { failures.saturating_add(1) } else { 0 };
            let lasting = if failures > QUIET_FAILURES { error } else { None };
            let problem = lasting.map(|error| {
                format!("{} {}", error.message, error.details.unwrap_or(error.remedy))
            });
            self.report.send_modify(|report| report.problem = problem);

            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Polls the node once: reports the words that it shows, and takes the steps that are due.
    async fn act(&mut self, node: &mut Client) -> Result<(), UiError> {
        let forming = node.forming(FormingRequest::default()).await?.forming;
        let forming = forming.filter(|forming| forming.stage != FormingStage::Refused);
        let committee = unfinished_committee(node).await?;
        let mut clusters = node.status(StatusRequest {}).await?.clusters;
        // Leave out running SSV committees, in which only the user has steps to take.
        clusters.retain(|cluster| cluster.has(Feature::KeyShares));

        let is_in_lobby = forming.as_ref().is_some_and(|forming| forming.formed.is_none());
        // Only report words that the user is asked to compare. A finished cluster has others.
        let words = match &forming {
            Some(forming) if is_in_lobby => forming.words.clone(),
            _ if committee.is_some() => self.seat.words.clone(),
            _ => self.read_split_words(&clusters),
        };
        self.report.send_modify(|report| report.words = words);

        if let Some(forming) = &forming {
            confirm(node, forming).await?;
        }
        if let Some(committee) = &committee {
            self.seat.act(node, committee, &self.files).await?;
        }
        for cluster in &clusters {
            self.join_change(node, cluster).await?;
            agree(node, cluster).await?;
            accept_offers(node, cluster).await?;
            self.look_after_keys(node, cluster.id).await?;
            if let Some(stake) = &cluster.shared {
                Member { node, chain: &self.chain, cluster: Some(cluster.id) }
                    .follow(stake)
                    .await?;
            }
        }
        Ok(())
    }

    /// The code of the encryption keys, and then the words of the offer. Those are kept, because the
    /// user compares them after the friend has accepted.
    fn read_split_words(&mut self, clusters: &[ClusterView]) -> Vec<String> {
        let Some(view) = clusters.iter().find_map(|cluster| cluster.splits.as_deref()) else {
            return Vec::new();
        };

        let started = view.keys.as_ref().filter(|keys| !keys.started_by.is_empty());
        let offer = view.offers.first().map(|offer| &offer.code);
        if let Some(code) = offer.or_else(|| started?.code.as_ref()) {
            self.split_words.clone_from(&code.words);
        } else if view.splits.iter().all(|split| split.signing.is_ready) {
            self.split_words.clear();
        }
        self.split_words.clone()
    }

    /// Accepts the invitation to a cluster change, if another operator has asked for one.
    async fn join_change(
        &mut self,
        node: &mut Client,
        cluster: &ClusterView,
    ) -> Result<(), UiError> {
        let Some(organizer) = cluster.seats.iter().find(|seat| seat.asks_change) else {
            return Ok(());
        };

        let request = ReadChangeRequest { cluster: Some(cluster.id), operator: organizer.number };
        let link = node.read_change(request).await?.link;
        if self.accepted.as_ref() != Some(&link) {
            accept(node, &link, None).await?;
            self.accepted = Some(link);
        }
        Ok(())
    }

    /// Backs up new key shares, and destroys replaced ones.
    async fn look_after_keys(&self, node: &mut Client, cluster: ClusterId) -> Result<(), UiError> {
        let cluster = Some(cluster);
        let keys = node.keys(KeysRequest { cluster }).await?;
        if keys.tested_ms.is_none() {
            back_up(node, cluster, &self.files).await?;
        }

        let is_due = |old: &KeyGeneration| {
            old.own == OldKeyShare::Stopped && old.duties >= DUTIES_BEFORE_DESTROYING
        };
        if keys.earlier.first().is_some_and(is_due) {
            node.destroy_old_shares(DestroyOldSharesRequest { cluster, confirmed: true }).await?;
        }
        Ok(())
    }
}

/// Accepts an invitation. This leaves any earlier lobby first, because the user only has one at a
/// time.
pub(super) async fn accept(
    node: &mut Client,
    link: &str,
    wallet: Option<String>,
) -> Result<(), UiError> {
    if node.forming(FormingRequest::default()).await?.forming.is_some() {
        node.leave_forming(LeaveFormingRequest { confirmed: true }).await?;
    }
    node.take_seat(TakeSeatRequest { link: link.to_owned(), wallet, ..TakeSeatRequest::default() })
        .await
        .map(drop)
}

/// Makes a backup with [`PASSPHRASE`] in a folder, and tests it. Returns its path.
pub async fn back_up(
    node: &mut Client,
    cluster: Option<ClusterId>,
    folder: &Path,
) -> Result<String, UiError> {
    let path =
        folder.join(format!("{:08x}.hearthbackup", rand::random::<u32>())).display().to_string();
    let path =
        node.back_up(BackUpRequest { cluster, path, passphrase: PASSPHRASE.into() }).await?.path;
    Ok(node
        .practise_restore(TestBackupRequest { cluster, path, passphrase: PASSPHRASE.into() })
        .await?
        .path)
}

/// Takes the friend's next step in the lobby: first confirming that the words match, and later that
/// they're ready.
async fn confirm(node: &mut Client, forming: &Forming) -> Result<(), UiError> {
    let own = forming.seats.iter().find(|seat| seat.number == forming.me);
    let (Some(own), Some(hash)) = (own, &forming.definition_hash) else { return Ok(()) };

    match forming.stage {
        FormingStage::Agreeing if !own.agreed => node
            .agree(ConfirmWordsRequest { definition_hash: hash.clone(), knows_newcomer: true })
            .await
            .map(drop),
        FormingStage::Lobby if !own.ready => {
            node.set_ready(SetReadyRequest { ready: true }).await.map(drop)
        }
        _ => Ok(()),
    }
}

/// Agrees to the fee recipient and the exits that another operator proposes.
async fn agree(node: &mut Client, view: &ClusterView) -> Result<(), UiError> {
    let Some(me) = view.seats.iter().find(|seat| seat.me).map(|seat| seat.number) else {
        return Ok(());
    };
    // True if some operators have agreed, but this one hasn't yet.
    let lacks_me = |operators: &[u8]| !operators.is_empty() && !operators.contains(&me);
    let cluster = Some(view.id);

    if let Some(proposal) = view.fee_wish.as_ref().filter(|proposal| lacks_me(&proposal.operators))
    {
        let fee_recipient = proposal.fee_recipient.clone();
        node.set_fee_recipient(SetFeeRecipientRequest { cluster, fee_recipient, withdraw: false })
            .await?;
    }

    let is_open =
        |exit: &ExitDetail| exit.stage == ExitStage::Agreeing && lacks_me(&exit.operators);
    let all = details(node, view).await?.validators;
    let validators: Vec<_> =
        all.iter().filter(|it| it.exit.as_ref().is_some_and(is_open)).map(|it| it.pubkey).collect();
    if !validators.is_empty() {
        // The first request returns a nonce, and repeating it with that nonce confirms the exit.
        // A friend goes along with any exit that the user has signed.
        let request = ExitRequest { cluster, validators, nonce: None, override_stake_check: true };
        let nonce = node.exit(request.clone()).await?.nonce;
        node.exit(ExitRequest { nonce, ..request }).await?;
    }
    Ok(())
}

async fn details(node: &mut Client, cluster: &ClusterView) -> Result<ClusterReply, UiError> {
    node.cluster(ClusterRequest { cluster: Some(cluster.id) }).await
}
