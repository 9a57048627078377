//! Bytes of unknown peers in SSV Network: messages and their values, handshakes, and node records.

use hearth_ssv_gossip::handshake::NodeInfo;
use hearth_ssv_gossip::read_record;

use crate::fulu_chain;

/// Reads the bytes as each of them.
pub fn ssv_gossip(input: &[u8]) {
    if let Some(spec) = fulu_chain() {
        hearth_ssv_duties::fuzz::gossip(&spec, input);
    }
    let _handshake = NodeInfo::read(input);
    let _record = std::str::from_utf8(input).map(|text| read_record(text, [0, 0, 0, 0x77]));
}
