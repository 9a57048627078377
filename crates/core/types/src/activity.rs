//! On-chain evidence of which validators have attested.

/// What a synced beacon node reports about the attestations of a set of validators in one epoch.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Activity {
    /// None of them has attested.
    Silent,
    /// At least one of them has attested.
    Attested,
    /// There is no way to tell. The epoch's rewards aren't final yet, so only blocks could show its
    /// attestations, and attempts to read blocks have been failing for a whole epoch.
    ///
    /// From Izar on, it can also mean that there was no duty, or that the validator wasn't found.
    Unknown,
}
