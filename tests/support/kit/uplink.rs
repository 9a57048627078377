//! The upload of a simulated home connection, on which messages queue behind each other.

/// A connection that sends one message at a time, at a fixed rate.
#[derive(Clone, Copy, Debug)]
pub struct Uplink {
    bits_per_second: u64,
    /// When the last queued message will have left.
    busy_until_us: u64,
    sent_bytes: u64,
}

impl Uplink {
    /// An idle connection.
    pub const fn new(bits_per_second: u64) -> Self {
        Self { bits_per_second, busy_until_us: 0, sent_bytes: 0 }
    }

    /// Queues a message at `now_ms`, and returns the time at which its last byte has left.
    pub fn send(&mut self, now_ms: u64, bytes: usize) -> u64 {
        let bytes = bytes as u64;
        let duration_us = (bytes * 8 * 1_000_000).div_ceil(self.bits_per_second);
        self.busy_until_us = self.busy_until_us.max(now_ms * 1_000) + duration_us;
        self.sent_bytes += bytes;
        self.busy_until_us.div_ceil(1_000)
    }

    /// The total size of the messages so far.
    pub const fn sent_bytes(&self) -> u64 {
        self.sent_bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_queue_behind_each_other() {
        let mut uplink = Uplink::new(8_000_000);
        assert_eq!(uplink.send(1_000, 500_000), 1_500);
        assert_eq!(uplink.send(1_100, 1_000), 1_501);
        assert_eq!(uplink.send(2_000, 1_000), 2_001);
        assert_eq!(uplink.sent_bytes(), 502_000);
    }
}
