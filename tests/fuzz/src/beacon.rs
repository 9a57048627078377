//! Responses of a beacon node: JSON, events, and blocks in SSZ.

use std::sync::LazyLock;

use hearth_beacon::fuzz::read_as_every_answer;
use hearth_types::{
    BlockForm, ChainSpec, Epoch, ForkName, ForkSchedule, ForkVersion, Preset, Proposal, Root,
    ScheduledFork, UnixMillis, ValidatorSignature,
};

use crate::assert_is_a_line;

/// Chain with all forks and the minimal preset, because its smallest block is short.
static SPEC: LazyLock<Option<ChainSpec>> = LazyLock::new(|| {
    let fork = |name: ForkName| ScheduledFork {
        name,
        epoch: Epoch::new(name.number()),
        version: ForkVersion::new([u8::try_from(name.number()).unwrap_or(u8::MAX), 0, 0, 1]),
    };
    let forks =
        ForkSchedule::new(ForkName::ALL.into_iter().map(fork).collect(), Epoch::FAR_FUTURE).ok()?;
    let spec = ChainSpec::new(UnixMillis::new(0), Root::new([7; 32]), 12_000, 32, forks).ok()?;
    Some(spec.with_preset(Preset::MINIMAL))
});

/// Reads the bytes as the response of every route, and as a block of every fork. A valid block must
/// be published unchanged.
pub fn beacon(input: &[u8]) {
    read_as_every_answer(input).iter().for_each(assert_is_a_line);
    let Some(spec) = SPEC.as_ref() else { return };
    for fork in ForkName::ALL {
        if let Err(misshapen) = Proposal::read_form(spec, fork, BlockForm::Short, input.into()) {
            assert_is_a_line(&misshapen);
        }
        for blinded in [false, true] {
            match Proposal::read(spec, fork, blinded, input.into()) {
                Ok(block) => {
                    let is_izar = fork >= ForkName::Izar;
                    let length = if is_izar { ValidatorSignature::XMSS_BYTES } else { 96 };
                    let Some(signature) = ValidatorSignature::from_bytes(&vec![1; length]) else {
                        return;
                    };
                    let published = block.published(&signature);
                    let published = if fork >= ForkName::Gloas {
                        Proposal::read_published(spec, fork, &published)
                    } else {
                        Proposal::read_signed(spec, fork, blinded, &published)
                            .map(|(again, by)| (again, by.into()))
                    };
                    let same = published
                        .is_ok_and(|(again, by)| again.header == block.header && by == signature);
                    assert!(same, "a published block has changed");
                }
                Err(misshapen) => assert_is_a_line(&misshapen),
            }
        }
    }
}
