//! The shares of leanXMSS keys in memory.
//!
//! Invariant: no part leaves here without a [`LeafPermit`], which also says what it's for.

use std::collections::BTreeMap;

use hearth_slashing::leaves::LeafPermit;
use hearth_types::{ChainSpec, RandaoReveal, Root, Slot};
use hearth_xmss::split::{Description, Parts, SecondRound, SplitError, SplitSigner};
use rand::CryptoRng;

use super::stored::signer_for;
use super::{ShareKey, SplitFolder, SplitRefusal, SplitSeal, StoredSplit, UsedRanges};

pub struct SplitKeyring {
    seal: SplitSeal,
    /// By the hash of the description.
    signers: BTreeMap<Root, SplitSigner>,
    /// Without them, the signer keeps signing, but accepts no new split.
    used: Result<UsedRanges, SplitRefusal>,
}

impl SplitKeyring {
    /// Opens the stored splits. Also returns why any of them can't be used.
    pub fn load(folder: SplitFolder<'_>, seal: SplitSeal, spec: &ChainSpec) -> (Self, Vec<String>) {
        let used = folder.used().map_err(|error| SplitRefusal::Unavailable(error.to_string()));
        let mut keyring = Self { seal, signers: BTreeMap::new(), used };

        let mut problems = Vec::new();
        for stored in folder.splits().unwrap_or_else(|error| vec![Err(error)]) {
            let open = |stored: StoredSplit| on_chain(stored.open(&keyring.seal)?, spec);
            match stored.map(open) {
                Ok(Ok(signer)) => {
                    drop(keyring.signers.insert(signer.description().sha256(), signer))
                }
                Ok(Err(refusal)) => problems.push(refusal.to_string()),
                Err(error) => problems.push(error.to_string()),
            }
        }
        (keyring, problems)
    }

    pub fn new_share_key(&self, rng: &mut impl CryptoRng) -> ShareKey {
        ShareKey::generate(&self.seal, rng)
    }

    /// Decrypts and checks a share from the dealer, and returns it sealed. Repeating that is safe.
    pub fn accept(
        &mut self,
        key: &ShareKey,
        description: &str,
        encrypted_share: &[u8],
        spec: &ChainSpec,
        rng: &mut impl CryptoRng,
    ) -> Result<StoredSplit, SplitRefusal> {
        let share = key.decrypt(&self.seal, encrypted_share)?;
        let new = on_chain(signer_for(description, share, self.seal.operator())?, spec)?;
        let name = new.description().sha256();

        if !self.signers.contains_key(&name) {
            let used = self.used.as_mut().map_err(|refusal| refusal.clone())?;
            used.admit(new.description())?;
            used.add_split(new.description());
        }
        let signer = self.signers.entry(name).or_insert(new);
        Ok(StoredSplit::new(description, signer, &self.seal, rng))
    }

    /// Wipes a share. Its leaves stay used.
    pub fn remove(&mut self, split: Root) {
        self.signers.remove(&split);
    }

    /// Each split, and whether its table has been read.
    pub fn splits(&self) -> impl Iterator<Item = (Root, bool)> {
        self.signers.iter().map(|(split, signer)| (*split, signer.has_commitments()))
    }

    pub fn description(&self, split: Root) -> Result<&Description, SplitRefusal> {
        Ok(self.signer(split)?.description())
    }

    /// The description of a split that can finish both rounds, so that no leaf is used in vain.
    pub fn ready_description(&self, split: Root) -> Result<&Description, SplitRefusal> {
        let signer = self.signer(split)?;
        if signer.has_commitments() { Ok(signer.description()) } else { Err(SplitRefusal::NoTable) }
    }

    /// Checks the VRF cache against the description, and that the share's seed leads to its root.
    pub fn check_vrf(&self, split: Root, cache: Option<&[u8]>) -> Result<(), SplitRefusal> {
        Ok(self.signer(split)?.vrf_tree(cache).map(drop)?)
    }

    /// The RANDAO reveal for a slot. It uses no leaf, so it needs no permit.
    pub fn reveal(
        &self,
        split: Root,
        slot: Slot,
        cache: Option<&[u8]>,
    ) -> Result<RandaoReveal, SplitRefusal> {
        let tree = self.signer(split)?.vrf_tree(cache)?;
        Ok(tree.prove(slot).map_err(SplitError::from)?.into())
    }

    pub fn set_commitments(&mut self, split: Root, commitments: &[u8]) -> Result<(), SplitRefusal> {
        let signer = self.signers.get_mut(&split).ok_or(SplitRefusal::UnknownSplit)?;
        Ok(signer.set_commitments(commitments)?)
    }

    pub fn round_1(&self, permit: LeafPermit) -> Result<Vec<u8>, SplitRefusal> {
        Ok(self.signer(permit.split())?.round_1(permit.signable())?)
    }

    pub fn round_2(&self, permit: LeafPermit, others: &Parts) -> Result<SecondRound, SplitRefusal> {
        Ok(self.signer(permit.split())?.round_2(permit.signable(), others)?)
    }

    fn signer(&self, split: Root) -> Result<&SplitSigner, SplitRefusal> {
        self.signers.get(&split).ok_or(SplitRefusal::UnknownSplit)
    }
}

fn on_chain(signer: SplitSigner, spec: &ChainSpec) -> Result<SplitSigner, SplitRefusal> {
    let split = signer.description();
    let is_on_chain = split.context().genesis_validators_root == spec.genesis_validators_root
        && u64::from(split.lifetime().slots_per_epoch) == spec.slots_per_epoch();
    if is_on_chain { Ok(signer) } else { Err(SplitRefusal::Misaddressed) }
}
