//! SSZ and conversions for the small signed messages that exist on both sides of Izar. In each, the
//! signature follows fields of a fixed length.

use ssz::{Decode, DecodeError, Encode};

use crate::{
    AttestationData, CommitteeIndex, PayloadAttestationMessage, PayloadStatus, ProposerPreferences,
    SignatureBytes, SignedObject, SingleAttestation, ValidatorIndex, ValidatorSignature,
};

type SignedPreferences<S> = SignedObject<ProposerPreferences, S>;

macro_rules! signed_message {
    ($name:ident { $($field:ident: $type:ty),* }) => {
        impl $name<ValidatorSignature> {
            /// The length in SSZ with a leanXMSS signature. A list is its items in a row.
            pub fn izar_ssz_len() -> usize {
                $(<$type as Encode>::ssz_fixed_len() +)* ValidatorSignature::XMSS_BYTES
            }

            pub fn to_ssz(&self) -> Vec<u8> {
                let mut bytes = Vec::new();
                $(self.$field.ssz_append(&mut bytes);)*
                bytes.extend_from_slice(self.signature.as_bytes());
                bytes
            }

            pub fn from_ssz(mut bytes: &[u8]) -> Option<Self> {
                $(
                    let $field = bytes.split_off(..<$type as Decode>::ssz_fixed_len())?;
                    let $field = <$type>::from_ssz_bytes($field).ok()?;
                )*
                Some(Self { $($field,)* signature: ValidatorSignature::from_bytes(bytes)? })
            }

            /// The same message in its form before Izar. `None` if it has a leanXMSS signature.
            pub fn bls(&self) -> Option<$name<SignatureBytes>> {
                Some($name { $($field: self.$field,)* signature: self.signature.bls()? })
            }
        }

        impl From<$name<SignatureBytes>> for $name<ValidatorSignature> {
            fn from(signed: $name<SignatureBytes>) -> Self {
                Self { $($field: signed.$field,)* signature: signed.signature.into() }
            }
        }

        impl Encode for $name<SignatureBytes> {
            fn is_ssz_fixed_len() -> bool {
                true
            }

            fn ssz_fixed_len() -> usize {
                <($($type,)* SignatureBytes) as Encode>::ssz_fixed_len()
            }

            fn ssz_bytes_len(&self) -> usize {
                <Self as Encode>::ssz_fixed_len()
            }

            fn ssz_append(&self, bytes: &mut Vec<u8>) {
                ($(self.$field,)* self.signature).ssz_append(bytes);
            }
        }

        impl Decode for $name<SignatureBytes> {
            fn is_ssz_fixed_len() -> bool {
                true
            }

            fn ssz_fixed_len() -> usize {
                <Self as Encode>::ssz_fixed_len()
            }

            fn from_ssz_bytes(bytes: &[u8]) -> Result<Self, DecodeError> {
                let ($($field,)* signature) = Decode::from_ssz_bytes(bytes)?;
                Ok(Self { $($field,)* signature })
            }
        }
    };
}

signed_message!(SingleAttestation {
    committee_index: CommitteeIndex,
    attester_index: ValidatorIndex,
    data: AttestationData
});
signed_message!(PayloadAttestationMessage { validator_index: ValidatorIndex, data: PayloadStatus });
signed_message!(SignedPreferences { message: ProposerPreferences });
