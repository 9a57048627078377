//! Works out which entries of a batch, such as attestations, a beacon node has rejected. No I/O.

use crate::error::Problem;

/// Entry of a batch that a node rejected.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Rejection {
    /// Position in the batch.
    pub index: usize,
    /// Message of the node, on one line of at most 2,000 characters.
    pub message: String,
}

impl From<Rejection> for Problem {
    fn from(rejection: Rejection) -> Self {
        Self::Status { status: 400, message: rejection.message, failures: Vec::new() }
    }
}

/// A rejection that contains this text means that the node already has the attestation, because
/// another operator submitted it first.
///
/// Source: obol-duties.md 8.
const ALREADY_KNOWN: &str = "PriorAttestationKnown";

/// Works out from a node's error which entries it rejected, in a batch of `count` entries. An entry
/// that the node already has counts as accepted.
///
/// Errors: returns `problem` unchanged if it doesn't identify the entries.
pub(crate) fn parse_rejections(problem: Problem, count: usize) -> Result<Vec<Rejection>, Problem> {
    let Problem::Status { message, failures, .. } = &problem else { return Err(problem) };
    if failures.is_empty() {
        return if message.contains(ALREADY_KNOWN) { Ok(Vec::new()) } else { Err(problem) };
    }

    let mut rejections = Vec::new();
    for failure in failures {
        match usize::try_from(failure.index) {
            Ok(index) if index < count => {
                if !failure.message.contains(ALREADY_KNOWN) {
                    rejections.push(Rejection { index, message: failure.message.clone() });
                }
            }
            // A node that reports entries beyond the batch cannot be trusted about the others.
            _ => return Err(problem),
        }
    }
    Ok(rejections)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::EntryFailure;

    fn status(message: &str, failures: &[(u64, &str)]) -> Problem {
        let failures = failures
            .iter()
            .map(|&(index, m)| EntryFailure { index, message: m.to_owned() })
            .collect();
        Problem::Status { status: 400, message: message.to_owned(), failures }
    }

    #[test]
    fn known_attestation_counts_as_accepted() {
        for (name, problem, expected) in [
            ("one of them", status("batch", &[(1, "bad signature")]), Some(vec![1])),
            (
                "known",
                status("batch", &[(0, "Verification: PriorAttestationKnown { .. }")]),
                Some(vec![]),
            ),
            (
                "known and bad",
                status("batch", &[(0, "PriorAttestationKnown"), (2, "bad signature")]),
                Some(vec![2]),
            ),
            ("known as a whole", status("PriorAttestationKnown", &[]), Some(vec![])),
            ("no detail", status("bad request", &[]), None),
            ("beyond the batch", status("batch", &[(0, "PriorAttestationKnown"), (3, "x")]), None),
            ("absurd index", status("batch", &[(u64::MAX, "x")]), None),
            ("no answer", Problem::Timeout { budget_ms: 1 }, None),
        ] {
            let found = parse_rejections(problem, 3).ok();
            let found = found.map(|list| list.iter().map(|r| r.index).collect::<Vec<_>>());
            assert_eq!(found, expected, "{name}");
        }
    }
}
