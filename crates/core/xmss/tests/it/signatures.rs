//! Verifying signatures and RANDAO proofs.

use hearth_testkit::{bytes, vector, vector_json};
use hearth_types::{Slot, VrfRoot, XmssPubkey};
use hearth_xmss::testing::{TestKey, key_tree, sign, vrf_tree};
use hearth_xmss::{RandaoProof, XmssSignature};
use serde_json::Value;

use crate::{hex_bytes, list, number};

const SUITES: &str =
    "codeword degenerate leaf_index lean_spec length root tampered transplant valid";

fn official_cases() -> Option<Vec<Value>> {
    let mut cases = Vec::new();
    for suite in SUITES.split(' ') {
        let lines = vector(&format!("izar/verify/{suite}.jsonl"))?;
        cases.extend(
            serde_json::Deserializer::from_slice(&lines).into_iter::<Value>().map(Result::unwrap),
        );
    }
    Some(cases)
}

fn verifies(key: &Value, message: &Value, signature: &Value) -> bool {
    let signature = XmssSignature::from_bytes(&hex_bytes(signature));
    match (hex_bytes(key).try_into(), hex_bytes(message).try_into(), signature) {
        (Ok(key), Ok(message), Some(signature)) => {
            signature.verify(&XmssPubkey::new(key), &message)
        }
        _ => false,
    }
}

#[test]
fn all_official_cases_get_their_verdict() {
    let Some(cases) = official_cases() else { return };
    for case in &cases {
        let verdict = verifies(&case["public_key"], &case["message"], &case["signature"]);
        assert_eq!(verdict, case["expected"], "{}", case["id"]);
    }
    let valid = cases.iter().filter(|case| case["expected"] == true).count();
    assert_eq!((cases.len(), valid), (333, 109));
}

#[test]
fn small_key_reproduces_the_specifications_signature() {
    let Some(cases) = official_cases() else { return };
    let case = cases.iter().find(|case| case["id"] == "lean_spec/low_leaf_235").unwrap();

    let tree = key_tree(&std::array::from_fn(|at| 0x80 + at as u8), 10);
    assert_eq!(tree.key(), XmssPubkey::new(bytes(&case["public_key"])));
    assert_eq!(sign(&tree, 235, &bytes(&case["message"])).as_bytes(), &bytes(&case["signature"]));
}

#[test]
fn block_of_a_devnet_verifies() {
    let Some(block) = vector_json("izar/dealt/devnet.json") else { return };
    let Value::Array(signatures) = &block["attestation"]["signatures"] else { unreachable!() };
    assert_eq!(signatures.len(), 4);
    for signed in signatures {
        let message = &block["attestation"]["signing_message"];
        assert!(verifies(&signed["pubkey"], message, &signed["signature"]));
    }

    let randao = &block["randao"];
    let proof = RandaoProof::from_bytes(&hex_bytes(&randao["proof"])).unwrap();
    assert!(proof.verify(&VrfRoot::new(bytes(&randao["vrf_root"])), Slot::new(1376)));
}

#[test]
fn vrf_tree_reproduces_the_computed_proofs() {
    let Some(split) = vector_json("izar/split/split.json") else { return };
    let tree = vrf_tree(&bytes(&split["vrf_seed"]), 12);
    assert_eq!(tree.root(), VrfRoot::new(bytes(&split["vrf_root"])));
    for case in list(&split["vrf_proofs"]) {
        let proof = tree.prove(Slot::new(number(&case["slot"]))).unwrap();
        assert_eq!(proof.to_bytes(), hex_bytes(&case["proof"]));
    }
}

#[test]
fn signature_covers_every_byte_of_itself_its_key_and_its_message() {
    let key = TestKey::new(1, 12345);
    let (public, message) = (*key.record().key.as_bytes(), [3; 40]);
    let signature = key.sign(9, &message);
    assert_eq!(signature.leaf(), 9);

    let valid = [&public[..], &message, signature.as_bytes()].concat();
    let verifies = |all: &[u8]| {
        let key = XmssPubkey::new(all[..40].try_into().unwrap());
        XmssSignature::from_bytes(&all[80..]).unwrap().verify(&key, all[40..80].try_into().unwrap())
    };
    assert!(verifies(&valid));
    for at in 0..valid.len() {
        let mut changed = valid.clone();
        changed[at] ^= 1 << (at % 8);
        assert!(!verifies(&changed), "byte {at}");
    }
}

#[test]
fn randao_proof_is_valid_for_one_slot_and_covers_every_item() {
    let key = TestKey::new(1, 12345);
    let (root, slot) = (key.record().vrf_root, 1000);
    let proof = key.randao_proof(Slot::new(slot));
    assert!(proof.verify(&root, Slot::new(slot)));
    for other in [slot + 1, slot + (1 << 31), slot + (1 << 32)] {
        assert!(!proof.verify(&root, Slot::new(other)), "slot {other}");
    }

    let valid = proof.to_bytes();
    for item in 0..33 {
        let mut changed = valid.clone();
        changed[item * 41] ^= 1;
        assert!(!RandaoProof::from_bytes(&changed).unwrap().verify(&root, Slot::new(slot)));
    }
    for length in [0, 40, 1280, 1319, 1321, 1360] {
        assert_eq!(RandaoProof::from_bytes(&vec![0; length]), None, "{length} bytes");
    }
}

#[test]
fn duty_and_reveal_that_a_real_chain_accepted_keep_their_meaning_as_a_validators() {
    use hearth_types::{RandaoReveal, SignatureBytes, SigningRoot, ValidatorSignature};
    use hearth_xmss::{RandaoProof, XmssSignature, verify_duty};

    let Some(objects) = hearth_testkit::vector_json("izar/prysm/objects.json") else { return };
    let text = |pointer| objects.pointer(pointer).unwrap().as_str().unwrap();
    let key = text("/0/pubkey").parse().unwrap();
    let root = text("/0/message")[..66].parse().unwrap();
    let signature = hex::decode(text("/0/json/signature")).unwrap();
    let signature = ValidatorSignature::from(XmssSignature::from_bytes(&signature).unwrap());

    assert!(verify_duty(&key, root, &signature));
    assert!(!verify_duty(&key, SigningRoot::new([1; 32]), &signature));
    assert!(!verify_duty(&key, root, &SignatureBytes::new([1; 96]).into()));

    let items = objects.pointer("/0/json/message/body/randao_reveal").unwrap().as_array().unwrap();
    let items = items.iter().flat_map(|item| hex::decode(item.as_str().unwrap()).unwrap());
    let reveal = RandaoReveal::from(RandaoProof::from_bytes(&Vec::from_iter(items)).unwrap());
    assert_eq!(reveal.root().to_string(), text("/0/randao_reveal_root"));
}
