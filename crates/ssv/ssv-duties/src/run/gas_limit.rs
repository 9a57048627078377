//! Chooses the gas limit of proposer preferences for an operator that has no setting of its own.
//!
//! Preferences have no consensus, and a signature is never withdrawn. So an operator signs one limit after another,
//! from the highest down, until one of them has a quorum.

/// What an operator knows about the preferences for one proposal and dependent root.
#[derive(Debug)]
pub(super) struct GasLimits {
    /// The limit to sign without regard to peers.
    pub(super) default: u64,
    /// Limits that more operators have verifiably signed than can be dishonest.
    pub(super) supported: Vec<u64>,
    /// Limits that this operator has signed.
    pub(super) signed: Vec<u64>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum NextGasLimit {
    Sign(u64),
    /// Lower than one that this operator has signed. Its signers get a slot to follow ours first, because two groups
    /// that follow each other at once would publish two different preferences.
    SignAfterWait(u64),
    Nothing,
}

impl GasLimits {
    pub(super) fn next(&self) -> NextGasLimit {
        let candidates = self.supported.iter().chain([&self.default]);
        match candidates.filter(|limit| !self.signed.contains(limit)).max() {
            None => NextGasLimit::Nothing,
            Some(limit) if self.signed.iter().any(|signed| signed > limit) => {
                NextGasLimit::SignAfterWait(*limit)
            }
            Some(limit) => NextGasLimit::Sign(*limit),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::NextGasLimit::{Nothing, Sign, SignAfterWait};
    use super::*;

    #[test]
    fn limits_are_signed_from_the_highest_down() {
        for (name, supported, signed, expected) in [
            ("the default first", &[36][..], &[][..], Sign(200)),
            ("no support", &[], &[200], Nothing),
            ("the highest of several", &[36, 300, 250], &[200], Sign(300)),
            ("ours has support but no quorum", &[200, 36], &[200], SignAfterWait(36)),
        ] {
            let limits = GasLimits { default: 200, supported: supported.into(), signed: signed.into() };
            assert_eq!(limits.next(), expected, "{name}");
        }
    }
}
