//! Text with which the owner of the withdrawal address exits validators without Hearth and without the operators.

use hearth_model::money::WITHDRAWAL_CONTRACT;
use hearth_text::text;
use hearth_types::ValidatorPubkey;
use hearth_types::typed::checksum_address;

/// Writes the sheet for validators with their withdrawal addresses. It has no secret.
pub fn emergency_sheet(chain_id: Option<u64>, validators: &[(ValidatorPubkey, Option<String>)]) -> String {
    let unknown = || text!("emergencySheet.unknown");
    let chain = chain_id.map_or_else(unknown, |id| id.to_string());
    let one = |(key, address): &(ValidatorPubkey, Option<String>)| {
        let address = address.clone().unwrap_or_else(unknown);
        let data = format!("{key}{:016x}", 0);
        text!("emergencySheet.validator", key, address, data)
    };
    let head = text!("emergencySheet.head", chain, contract = checksum_address(&WITHDRAWAL_CONTRACT));
    let parts = Vec::from_iter(std::iter::once(head).chain(validators.iter().map(one)));
    parts.join("\n\n") + "\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sheet_has_the_contract_and_the_key_with_an_amount_of_zero() {
        let sheet = emergency_sheet(Some(560_048), &[(ValidatorPubkey::new([0xab; 48]), Some("0x11".into()))]);
        let data = format!("0x{}0000000000000000\n", "ab".repeat(48));
        for part in ["0x00000961Ef480Eb55e80D19ad83579A64c007002", "560048", "0x11", &data] {
            assert!(sheet.contains(part), "{part} in {sheet}");
        }
    }
}
