//! A validator client takes part in each duty of Gloas.

use std::sync::Arc;

use hearth_types::{
    BuilderRequestAuth, ExecutionAddress, Gwei, NonSlashableMessage, PayloadStatus, Proposal,
    SignedBuilderRequestAuth, ValidatorIndex,
};
use ssz::Encode as _;

use super::*;
use crate::validator_api::test_api::{Api, SLOT, body};

fn headers(all: &[(&'static str, &'static str)]) -> HeaderMap {
    all.iter().map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())).collect()
}

fn ssz_headers() -> HeaderMap {
    headers(&[("content-type", SSZ), (VERSION, "gloas")])
}

#[tokio::test]
async fn client_gets_the_agreed_block_and_envelope_and_only_their_signatures_count() {
    let mut api = Api::new();
    let all: serde_json::Value =
        serde_json::from_str(include_str!("../../../../../core/types/tests/vectors/gloas.json"))
            .unwrap();
    let contents =
        [hex::decode(&all["contents"].as_str().unwrap()[2..]).unwrap(), vec![1; 2 << 17]].concat();
    let proposal = Arc::new(
        Proposal::read(&api.handle.0.spec, hearth_types::ForkName::Gloas, false, contents.into())
            .unwrap(),
    );
    let root = proposal.payload.unwrap().root;
    let epoch = api.handle.0.spec.epoch_of(SLOT);
    api.want(DutyKind::Randao, DutyMessage::Randao { epoch });
    api.want(DutyKind::Proposer, DutyMessage::Block(Arc::clone(&proposal)));
    api.want(DutyKind::Payload, DutyMessage::Payload { slot: SLOT, root });

    let (alone, of_envelope) = proposal.block_and_envelope();
    for (include_payload, expected) in [(true, &*proposal.bytes), (false, alone)] {
        let asked = json!({ "randao_reveal": api.sign(NonSlashableMessage::Randao { epoch }), "include_payload": include_payload });
        let asked = Query(serde_json::from_value(asked).unwrap());
        assert!(
            body(block(api.state(), Path(SLOT), asked, HeaderMap::new()).await).await.1 == expected
        );
        assert_eq!(api.signed(), [DutyKind::Randao]);
    }
    api.handle.expect_envelope(&proposal);
    let served = |root| envelope(api.state(), Path((SLOT, root)), HeaderMap::new());
    assert!(body(served(proposal.header.root()).await).await.1 == of_envelope.unwrap());
    assert_eq!(body(served(Root::new([1; 32])).await).await.0, 404);

    let signature =
        api.key.sign(&proposal.header.signing_root(&api.handle.0.spec).unwrap()).to_bytes();
    let in_json = json!({ "message": { "slot": SLOT }, "signature": signature }).to_string();
    for (headers, signed) in [
        (ssz_headers(), proposal.published(&signature.into())),
        (headers(&[(VERSION, "gloas")]), in_json.into_bytes()),
    ] {
        let taken =
            crate::validator_api::duties::submit_block(&api.handle, false, &headers, &signed).await;
        assert_eq!((taken.status().as_u16(), api.signed()), (200, vec![DutyKind::Proposer]));
    }

    let with_blobs = headers(&[("content-type", SSZ), ("eth-blob-data-included", "true")]);
    let right = api.sign(NonSlashableMessage::Payload { slot: SLOT, root });
    let in_json = json!({ "message": { "payload": { "slot_number": SLOT } }, "signature": right })
        .to_string();
    for (headers, signed, expected) in [
        (
            with_blobs.clone(),
            proposal.signed_payload(&signature.into()).unwrap().bytes,
            (400, vec![]),
        ),
        (
            with_blobs,
            proposal.signed_payload(&right.into()).unwrap().bytes,
            (200, vec![DutyKind::Payload]),
        ),
        (HeaderMap::new(), in_json.into_bytes(), (200, vec![DutyKind::Payload])),
    ] {
        let (status, _) = body(signed_envelope(api.state(), headers, signed.into()).await).await;
        assert_eq!((status, api.signed()), expected);
    }
}

#[tokio::test]
async fn client_signs_the_agreed_payload_attestation_and_no_other() {
    let mut api = Api::new();
    let validator_index = ValidatorIndex::new(7);
    let status = PayloadStatus {
        beacon_block_root: Root::new([3; 32]),
        slot: SLOT,
        payload_present: true,
        blob_data_available: true,
    };
    api.want(
        DutyKind::PayloadAttestation,
        DutyMessage::PayloadAttestation { status, validator_index },
    );
    let (_, served) =
        body(payload_attestation_data(api.state(), Query(SlotField { slot: SLOT })).await).await;
    assert_eq!(served, json!({ "version": "gloas", "data": status }).to_string());
    for (data, expected) in
        [(PayloadStatus { payload_present: false, ..status }, (400, 0)), (status, (200, 1))]
    {
        let signature = api.sign(NonSlashableMessage::PayloadAttestation(data));
        let votes =
            json!([PayloadAttestationMessage { validator_index, data, signature }]).to_string();
        let (code, _) =
            body(post_payload_attestations(api.state(), HeaderMap::new(), votes.into()).await)
                .await;
        assert_eq!((code, api.signed().len()), expected);
    }
}

#[tokio::test]
async fn preferences_of_the_client_count_if_they_are_those_of_the_node() {
    let mut api = Api::new();
    let wanted = ProposerPreferences {
        dependent_root: Root::new([4; 32]),
        proposal_slot: SLOT,
        validator_index: ValidatorIndex::new(7),
        fee_recipient: ExecutionAddress::new([7; 20]),
        target_gas_limit: 200_000_000,
    };
    let send = async |api: &Api, message| {
        let signature = api.sign(NonSlashableMessage::ProposerPreferences(message));
        let list = vec![SignedProposerPreferences { message, signature }].as_ssz_bytes();
        body(preferences(api.state(), ssz_headers(), list.into()).await).await
    };
    assert_eq!(send(&api, wanted).await.0, 200);
    assert_eq!(
        api.want(DutyKind::ProposerPreferences, DutyMessage::Preferences(wanted)),
        1,
        "they have waited"
    );
    let (status, refusal) =
        send(&api, ProposerPreferences { target_gas_limit: 60_000_000, ..wanted }).await;
    assert_eq!((status, api.signed()), (400, vec![]));
    assert!(
        String::from_utf8_lossy(&refusal).contains("gas limit 200000000 in the validator client"),
        "{refusal:?}"
    );

    let message = BuilderRequestAuth { data: b"builder.example".to_vec(), slot: SLOT };
    let reduced = message.reduced().unwrap();
    api.want(DutyKind::BuilderAuth, DutyMessage::BuilderAuth(reduced));
    let auth = SignedBuilderRequestAuth {
        message,
        signature: api.sign(NonSlashableMessage::BuilderAuth(reduced)),
    };
    let list = vec![BuilderPreferences {
        proposer_pubkey: api.pubkey(),
        url: Vec::new(),
        auth,
        max_execution_payment: Gwei::new(0),
    }];
    let (status, _) =
        body(builder_preferences(api.state(), ssz_headers(), list.as_ssz_bytes().into()).await)
            .await;
    assert_eq!((status, api.signed()), (200, vec![DutyKind::BuilderAuth]));
}
