//! Tracks how far a duty got, and works out from that why it was missed.

use std::collections::BTreeSet;

use hearth_duties::{DutyEvent, Failure, FailureCode, Round, Stage};
use hearth_types::{Duty, ShareIndex, Threshold};

use crate::collect::SignatureCount;

/// What we need to know about a duty's consensus in order to choose a failure code.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FailureContext {
    /// The last consensus round that we reached, or `None` for a duty without consensus.
    round: Option<Round>,
    /// The code to report if the operators signed different messages.
    different_messages_code: FailureCode,
}

impl FailureContext {
    /// For duties without consensus. Operators whose beacon nodes see different heads sign
    /// different messages.
    pub(crate) const WITHOUT_CONSENSUS: Self =
        Self { round: None, different_messages_code: FailureCode::ParSigDbInconsistentSync };

    /// For duties with consensus. All operators should sign the decided message, so a difference is
    /// a bug.
    pub(crate) const fn with_consensus(round: Round) -> Self {
        Self { round: Some(round), different_messages_code: FailureCode::BugParSigDbInconsistent }
    }
}

/// Progress of one duty.
#[derive(Debug, Default)]
pub(crate) struct DutyProgress {
    /// For blocks, aggregates and contributions: we have requested the data, and mustn't request it
    /// again. For payload attestations: a beacon node has responded without an error.
    pub(crate) has_contacted_beacon_node: bool,
    /// When the beacon node responded with that data, in milliseconds since the duty was due.
    pub(crate) fetched_after_ms: Option<u64>,
    /// Why the data couldn't be fetched, as a failure code and its details.
    pub(crate) fetch_error: Option<(FailureCode, String)>,
    /// Why the earlier duty that this one depends on failed, such as a block's RANDAO reveal.
    pub(crate) preparation_failure: Option<Failure>,
    /// Why the signer would refuse the attestation data of our own beacon node.
    pub(crate) signer_objection: Option<String>,
    /// Set by the consensus decision, or in a duty without consensus, once we have the message.
    pub(crate) knows_what_to_sign: bool,
    /// Why the decided value couldn't be decoded.
    pub(crate) decode_error: Option<String>,
    /// The latest reason why this operator refused to sign.
    pub(crate) sign_error: Option<String>,
    /// Why this operator refused a decided block's payload, which others may sign regardless.
    pub(crate) payload_refusal: Option<String>,
    /// Set if valid partial signatures didn't combine into a valid group signature.
    pub(crate) combine_error: Option<String>,
    /// From Izar on, why the parts that arrived gave no signature. No operator is to blame.
    pub(crate) parts_error: Option<String>,
    /// Number of group signatures so far.
    pub(crate) combined_count: usize,
    /// Number of group signatures that a beacon node has accepted.
    pub(crate) accepted_count: usize,
    /// The latest error from submitting to the beacon node.
    pub(crate) submit_error: Option<String>,
    /// When a beacon node last accepted a submission, in milliseconds since the duty was due.
    pub(crate) accepted_after_ms: Option<u64>,
    /// Set when the duty's result is reported, or when it turns out that there is none to report.
    pub(crate) is_reporting_done: bool,
}

impl DutyProgress {
    /// Records the outcome of combining partial signatures. `uncombinable` is the number of
    /// validators whose valid partial signatures didn't combine. Returns a misbehavior event for
    /// each share that sent an invalid one.
    pub(crate) fn record_combination(
        &mut self,
        duty: Duty,
        invalid_shares: &BTreeSet<ShareIndex>,
        uncombinable: usize,
    ) -> Vec<DutyEvent> {
        if uncombinable > 0 {
            let reason = "all partial signatures are valid, but their combination is not";
            self.combine_error = Some(format!("{reason} (validators: {uncombinable})"));
        }

        let mut events = Vec::new();
        for share in invalid_shares {
            let reason = format!("sent an invalid partial signature for {duty}");
            events.push(DutyEvent::Misbehaved { operator: share.operator(), reason });
        }
        events
    }

    /// Works out why the duty failed, or returns `None` if the beacon node accepted the signatures
    /// of all `member_count` members. `fewest` counts the partial signatures of the member that has
    /// the fewest.
    ///
    /// Source: obol-duties.md 10.
    pub(crate) fn failure(
        &self,
        member_count: usize,
        threshold: Threshold,
        fewest: SignatureCount,
        context: FailureContext,
    ) -> Option<Failure> {
        let fail = |stage, code, detail| Some(Failure { stage, code, detail });
        if let Some(refusal) = &self.payload_refusal {
            return fail(Stage::Sign, FailureCode::NoLocalVcSignature, refusal.clone());
        }
        if self.accepted_count >= member_count {
            return None;
        }

        // Some group signatures exist, but no beacon node has accepted them.
        if self.combined_count > self.accepted_count {
            let detail = self
                .submit_error
                .clone()
                .unwrap_or_else(|| "the beacon node hasn't responded".into());
            return fail(Stage::Submit, FailureCode::BroadcastBnError, detail);
        }

        // The duty may have failed before it was clear what to sign.
        if let Some(error) = &self.decode_error {
            return fail(Stage::Agree, FailureCode::BugDutyDbError, error.clone());
        }
        if !self.knows_what_to_sign {
            if let Some(objection) = &self.signer_objection {
                return fail(Stage::Sign, FailureCode::NoLocalVcSignature, objection.clone());
            }
            if let Some((code, error)) = &self.fetch_error {
                return fail(Stage::Fetch, *code, error.clone());
            }
            if let Some(failure) = &self.preparation_failure {
                return Some(failure.clone());
            }

            let Some(round) = context.round else {
                return fail(
                    Stage::Fetch,
                    FailureCode::FetchBnError,
                    "the beacon node hasn't responded".into(),
                );
            };
            let detail = format!(
                "the operators did not agree in time; this one reached round {}",
                round.get()
            );
            return fail(Stage::Agree, FailureCode::NoConsensus, detail);
        }

        // It was clear what to sign, so the duty failed for lack of a group signature.
        if let Some(error) = &self.combine_error {
            return fail(Stage::Collect, FailureCode::BugSigAgg, error.clone());
        }
        if !fewest.includes_own {
            let detail =
                self.sign_error.clone().unwrap_or_else(|| "our signer hasn't responded".into());
            return fail(Stage::Sign, FailureCode::NoLocalVcSignature, detail);
        }

        if let Some(error) = &self.parts_error
            && fewest.any_message >= threshold.count()
        {
            return fail(Stage::Collect, FailureCode::InsufficientPeerSignatures, error.clone());
        }

        let SignatureCount { same_message: of_one_message, any_message: of_any, .. } = fewest;
        let (code, remark) = match of_any {
            // Our own signature is the only one.
            0 | 1 => (FailureCode::NoPeerSignatures, String::new()),
            _ if of_one_message < of_any => (
                context.different_messages_code,
                format!(", and {of_any} in all, of different votes"),
            ),
            // There are enough signatures, but the last of them arrived just before the deadline.
            _ if of_one_message >= threshold.count() => {
                (FailureCode::InsufficientPeerSignatures, ", but too late".to_owned())
            }
            _ => (FailureCode::InsufficientPeerSignatures, String::new()),
        };
        fail(
            Stage::Collect,
            code,
            format!("{of_one_message} of {threshold} needed partial signatures arrived{remark}"),
        )
    }
}
