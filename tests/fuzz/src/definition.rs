//! Cluster definitions: reading, hashing, verification and writing.

use hearth_obol::cluster::{Check, Definition, Finding, Outcome, Problem, VerifyError};
use hearth_types::Networks;

use crate::assert_is_a_line;

/// Reads the bytes as a `cluster-definition.json` and checks all operations on it.
pub fn definition(input: &[u8]) {
    match Definition::from_json(input) {
        Ok(definition) => {
            check_verdict(&definition);
            check_writing(&definition);
        }
        Err(error) => assert_is_a_line(&error),
    }
}

/// `verify` must return the first failure of `verify_all`, and requests to contracts must be valid.
fn check_verdict(definition: &Definition) {
    let networks = Networks::known();
    let findings = definition.verify_all(&networks);
    findings.iter().for_each(assert_is_a_line);
    assert_eq!(definition.verify(&networks), first_failure(&findings).map_or(Ok(()), Err));
    for request in definition.contract_signatures(&networks) {
        // Four bytes of the function selector, then words of 32 bytes.
        assert_eq!(hearth_obol::cluster::signature_call(&request).len() % 32, 4);
    }
}

/// Writing and reading a definition must only update its hashes.
fn check_writing(definition: &Definition) {
    let mut fresh = definition.clone();
    if let Err(unhashable) = fresh.rehash() {
        assert_is_a_line(&unhashable);
        assert_eq!(definition.to_json(), Err(unhashable));
        return;
    }
    let text = definition.to_json().expect("a definition with hashes can be written");
    let again = Definition::from_json(text.as_bytes()).expect("a written definition is valid");
    assert_eq!(again, fresh);
    assert_eq!(again.to_json().as_ref(), Ok(&text));
    let findings = again.verify_all(&Networks::known());
    for check in [Check::ConfigHash, Check::DefinitionHash] {
        assert_eq!(outcome(&findings, check), Some(&Outcome::Passed), "{check}");
    }
}

/// First failure in a list of findings.
pub(crate) fn first_failure(findings: &[Finding]) -> Option<VerifyError> {
    findings.iter().find_map(|finding| {
        let problem: Problem = failure(&finding.outcome)?.clone();
        Some(VerifyError::Failed { check: finding.check, problem })
    })
}

fn failure(outcome: &Outcome) -> Option<&Problem> {
    match outcome {
        Outcome::Failed(problem) => Some(problem),
        Outcome::Passed | Outcome::NotApplicable | Outcome::Warning(_) => None,
    }
}

fn outcome(findings: &[Finding], check: Check) -> Option<&Outcome> {
    findings.iter().find(|finding| finding.check == check).map(|finding| &finding.outcome)
}
