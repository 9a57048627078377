//! A node's account of a missed duty, which says when it passed each stage. Operators exchange
//! these so that all of them can see the cause on one timeline.
//!
//! An account contains no addresses, validators or free text. The protocol is specific to Hearth,
//! and Charon does not support it. Source: hearth.md 9.

use hearth_types::{Duty, DutyKind, HOUR_MS, Slot};
use prost::Message as _;

/// Protocol name; request and response.
pub const DUTY_PROTOCOL: &str = "/hearth/duty/1.0.0";
/// Length limit of a message.
pub const DUTY_FRAME_BYTES: usize = 512;

/// Maximum length of the code that says why a duty failed.
const MAX_CODE_BYTES: usize = 48;
/// Upper limit for the time of a stage. No duty lasts this long.
const MAX_MS: u64 = HOUR_MS;

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Request {
    #[prost(uint64, tag = "1")]
    slot: u64,
    #[prost(uint32, tag = "2")]
    kind: u32,
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Response {
    #[prost(uint64, optional, tag = "1")]
    fetched_ms: Option<u64>,
    #[prost(uint64, optional, tag = "2")]
    agreed_ms: Option<u64>,
    #[prost(uint64, optional, tag = "3")]
    signed_ms: Option<u64>,
    #[prost(uint64, optional, tag = "4")]
    complete_ms: Option<u64>,
    #[prost(uint64, optional, tag = "5")]
    sent_ms: Option<u64>,
    /// 0: none.
    #[prost(uint32, tag = "6")]
    leader: u32,
    /// 0: none.
    #[prost(uint64, tag = "7")]
    round: u64,
    /// One byte for each operator.
    #[prost(bytes = "vec", tag = "8")]
    signers: Vec<u8>,
    #[prost(string, tag = "9")]
    code: String,
    #[prost(sint32, optional, tag = "10")]
    clock_offset_ms: Option<i32>,
}

/// Account of a duty. Times are in milliseconds after it was due, and `None` for stages that it did
/// not reach.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct DutyAccount {
    /// When the beacon node returned the duty's data.
    pub fetched_ms: Option<u64>,
    /// When the operators reached consensus.
    pub agreed_ms: Option<u64>,
    /// When this node's key share signed.
    pub signed_ms: Option<u64>,
    /// When enough partial signatures had arrived.
    pub complete_ms: Option<u64>,
    /// When the beacon node accepted the signed result.
    pub sent_ms: Option<u64>,
    /// Share index (from 1) of the operator that led the deciding round.
    pub leader: Option<u8>,
    /// The deciding round.
    pub round: Option<u64>,
    /// Share indices of the operators whose partial signatures arrived.
    pub signers: Vec<u8>,
    /// Code of the reason if the duty failed.
    pub code: Option<String>,
    /// The error of the node's clock: the true time minus the computer's time.
    pub clock_offset_ms: Option<i32>,
}

/// Encodes the request for the account of a duty.
pub fn encode_account_request(duty: Duty) -> Vec<u8> {
    Request { slot: duty.slot.get(), kind: duty.kind.number().into() }.encode_to_vec()
}

/// Decodes a request. `None`: it names no duty.
pub fn read_request(request: &[u8]) -> Option<Duty> {
    let Request { slot, kind } = Request::decode(request).ok()?;
    Some(Duty { slot: Slot::new(slot), kind: DutyKind::from_number(kind.into()).ok()? })
}

/// Whether a text is a code, such as `no_consensus`.
fn is_code(text: &str) -> bool {
    text.len() <= MAX_CODE_BYTES
        && text.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_')
}

impl DutyAccount {
    /// Encodes the account. It always fits into a message.
    pub fn write(&self) -> Vec<u8> {
        let at_most = |ms: Option<u64>| ms.map(|ms| ms.min(MAX_MS));
        let signers: Vec<u8> = self.signers.iter().copied().take(usize::from(u8::MAX)).collect();
        let response = Response {
            fetched_ms: at_most(self.fetched_ms),
            agreed_ms: at_most(self.agreed_ms),
            signed_ms: at_most(self.signed_ms),
            complete_ms: at_most(self.complete_ms),
            sent_ms: at_most(self.sent_ms),
            leader: self.leader.unwrap_or_default().into(),
            round: self.round.unwrap_or_default(),
            signers,
            code: self.code.clone().filter(|code| is_code(code)).unwrap_or_default(),
            clock_offset_ms: self.clock_offset_ms,
        };
        response.encode_to_vec()
    }

    /// Decodes the account of a peer in a cluster with this number of operators. `None`: it breaks
    /// a rule.
    pub fn read(response: &[u8], operators: u8) -> Option<Self> {
        let response = Response::decode(response).ok()?;
        let Response {
            fetched_ms, agreed_ms, signed_ms, complete_ms, sent_ms, signers, code, ..
        } = response;

        let times = [fetched_ms, agreed_ms, signed_ms, complete_ms, sent_ms];
        let leader = u8::try_from(response.leader).ok()?;
        let are_operators = leader <= operators
            && signers.len() <= usize::from(operators)
            && signers.iter().all(|number| (1..=operators).contains(number));
        let is_valid =
            are_operators && times.into_iter().flatten().all(|ms| ms <= MAX_MS) && is_code(&code);
        if !is_valid {
            return None;
        }

        Some(Self {
            fetched_ms,
            agreed_ms,
            signed_ms,
            complete_ms,
            sent_ms,
            leader: Some(leader).filter(|leader| *leader > 0),
            round: Some(response.round).filter(|round| *round > 0),
            signers,
            code: Some(code).filter(|code| !code.is_empty()),
            clock_offset_ms: response.clock_offset_ms,
        })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn account() -> DutyAccount {
        DutyAccount {
            fetched_ms: Some(3_100),
            agreed_ms: Some(4_020),
            signers: vec![1, 3],
            leader: Some(2),
            round: Some(2),
            code: Some("insufficient_peer_signatures".into()),
            clock_offset_ms: Some(-12),
            ..DutyAccount::default()
        }
    }

    #[test]
    fn account_and_request_survive_a_round_trip() {
        assert_eq!(DutyAccount::read(&account().write(), 4), Some(account()));
        assert_eq!(DutyAccount::read(&[], 4), Some(DutyAccount::default()));
        for kind in DutyKind::ALL {
            let duty = Duty { slot: Slot::new(u64::MAX), kind };
            assert_eq!(read_request(&encode_account_request(duty)), Some(duty));
        }
        assert_eq!(
            read_request(&Request { slot: 7, kind: 5 }.encode_to_vec()),
            None,
            "no kind of duty"
        );
    }

    #[test]
    fn longest_account_fits_into_a_message() {
        let most = Some(u64::MAX);
        let longest = DutyAccount {
            fetched_ms: most,
            agreed_ms: most,
            signed_ms: most,
            complete_ms: most,
            sent_ms: most,
            leader: Some(u8::MAX),
            round: most,
            signers: vec![u8::MAX; 1_000],
            code: Some("a".repeat(MAX_CODE_BYTES)),
            clock_offset_ms: Some(i32::MIN),
        };
        let bytes = longest.write().len();
        assert!(bytes <= DUTY_FRAME_BYTES, "{bytes} bytes");
        let with_code =
            |code: Option<&str>| DutyAccount { code: code.map(str::to_owned), ..account() }.write();
        assert_eq!(with_code(Some("Maya's node")), with_code(None), "a text never leaves");
    }

    #[test]
    fn account_that_breaks_a_rule_is_dropped() {
        let changed = |change: fn(&mut Response)| {
            let mut response = Response::decode(&account().write()[..]).unwrap();
            change(&mut response);
            DutyAccount::read(&response.encode_to_vec(), 4)
        };
        assert!(changed(|_| {}).is_some());
        assert_eq!(changed(|response| response.leader = 5), None, "no such operator");
        assert_eq!(changed(|response| response.signers = vec![0]), None, "operators count from 1");
        assert_eq!(changed(|response| response.signers = vec![1; 5]), None, "more than there are");
        assert_eq!(
            changed(|response| response.sent_ms = Some(MAX_MS + 1)),
            None,
            "longer than any duty"
        );
        assert_eq!(changed(|response| response.code = "Call 555-0100".into()), None, "a text");
    }

    proptest! {
        #[test]
        fn decoding_never_panics_on_random_bytes(bytes in prop::collection::vec(any::<u8>(), 0..600)) {
            let _ = read_request(&bytes);
            if let Some(account) = DutyAccount::read(&bytes, 4) {
                prop_assert_eq!(DutyAccount::read(&account.write(), 4), Some(account));
            }
        }
    }
}
