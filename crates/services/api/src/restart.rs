//! Time at which a restart of the node disturbs no duty.

use serde::{Deserialize, Serialize};

/// Next good time for a restart. The crate `hearth-status` computes it.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct RestartTime {
    /// Whether a restart disturbs no duty at the moment.
    pub good: bool,
    /// End of the good time, or of the wait for it.
    pub at_ms: u64,
    /// Both as a sentence, in the node's time zone.
    pub sentence: String,
}

impl RestartTime {
    /// The sentence at `now_ms`; `None` once its time has passed.
    pub fn sentence_at(&self, now_ms: u64) -> Option<&str> {
        (now_ms < self.at_ms).then_some(self.sentence.as_str())
    }
}
