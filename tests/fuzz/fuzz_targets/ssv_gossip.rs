//! libFuzzer target for [`hearth_fuzz::ssv_gossip`].

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| hearth_fuzz::check(hearth_fuzz::ssv_gossip, input));
