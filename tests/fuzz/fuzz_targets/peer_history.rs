//! libFuzzer target for [`hearth_fuzz::peer_history`].

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| hearth_fuzz::check(hearth_fuzz::peer_history, input));
