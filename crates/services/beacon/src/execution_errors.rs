//! Meaning of the errors of execution clients.
//!
//! Few errors have a code of their own, so the others are known by phrases. Source: the code and the issues of each
//! client. An error that is not listed here proves nothing about the chain.

use crate::error::Problem;

/// Error code for pruned history. Source: execution-apis, after EIP-4444.
const PRUNED: i64 = 4_444;
/// Error code for a rejected transaction. Source: EIP-1474.
const REJECTED: i64 = -32_003;

const MISSING_LOGS: &[&str] = &[
    "pruned history unavailable",   // Geth, Reth, Besu, Nethermind
    "history has expired",          // Reth
    "receipt not available for",    // Nethermind
    "not available due to pruning", // Erigon
    "but data before txNum",        // Erigon
];

const TOO_MANY_LOGS: &[&str] = &[
    "exceeds max results",     // Reth
    "too many logs",           // Erigon, Nethermind
    "more than 10000 results", // providers
    "response size",           // providers
];

const HALTS: &[&str] = &[
    // Geth and Erigon, and in part the others
    "out of gas",
    "gas uint64 overflow",
    "invalid opcode",
    "invalid jump destination",
    "stack underflow",
    "stack limit reached",
    "return data out of bounds",
    // Nethermind
    "invalid instruction",
    "bad instruction",
    "stack overflow",
    "access violation",
    "max call depth exceeded",
    // Besu, for each halt
    "transaction processing could not be completed due to an exception",
];

impl Problem {
    /// Whether the execution client has answered with the error code for pruned history.
    pub const fn has_pruned_code(&self) -> bool {
        matches!(self, Self::Call { code: PRUNED, .. })
    }

    /// Whether it lacks the logs of a requested block. Those of a new block may still arrive.
    pub fn lacks_logs(&self) -> bool {
        self.has_pruned_code() || self.mentions(MISSING_LOGS)
    }

    /// Whether a request matches too many logs. The error code does not tell that from too many requests.
    pub fn has_too_many_logs(&self) -> bool {
        matches!(self, Self::TooLong { .. }) || self.mentions(TOO_MANY_LOGS)
    }

    /// Whether a smaller range of blocks may help. Each client has its own limits and words for them.
    pub const fn may_be_range_limit(&self) -> bool {
        match self {
            Self::Timeout { .. } | Self::TooLong { .. } | Self::Call { .. } => true,
            Self::Status { status, .. } => !matches!(status, 401 | 403 | 404 | 429),
            _ => false,
        }
    }

    /// Whether the called code has failed without a revert, such as by using up all gas.
    pub fn is_halt(&self) -> bool {
        let is_of_reth = matches!(self, Self::Call { code: REJECTED, .. }) && self.mentions(&["EVM error"]);
        is_of_reth || self.mentions(HALTS)
    }

    /// Ignores case and spaces, because some versions write `OutOfGas`.
    fn mentions(&self, phrases: &[&str]) -> bool {
        let Self::Call { message, .. } = self else { return false };
        let compact = |text: &str| text.to_ascii_lowercase().replace(' ', "");
        let message = compact(message);
        phrases.iter().any(|phrase| message.contains(&compact(phrase)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_known_errors_have_a_meaning() {
        let missing = [true, false, false];
        let flood = [false, true, false];
        let halt = [false, false, true];
        let unknown = [false; 3];
        for (code, message, expected) in [
            (4_444, "", missing),
            (-32_001, "Receipt not available for 'From' block '11052984'.", missing),
            (-32_000, "old data not available due to pruning: requested block 16999999", missing),
            (-32_000, "seek with txNum=19 but data before txNum=26 is not available", missing),
            (-32_602, "query exceeds max results 20000, retry with the range 5-7", flood),
            (-32_000, "query returns too many logs, narrow your filter: 20000", flood),
            (-32_005, "query returned more than 10000 results", flood),
            (-32_000, "invalid opcode: INVALID", halt),
            (-32_000, "OutOfGas", halt),
            (-32_000, "StackOverflow", halt),
            (-32_000, "AccessViolation", halt),
            (-32_003, "out of gas: gas required exceeds: 50000000", halt),
            (-32_003, "EVM error: InvalidFEOpcode", halt),
            (-32_000, "Transaction processing could not be completed due to an exception (Out of stack)", halt),
            (-32_000, "failed to read receipts: context deadline exceeded", unknown),
            (-32_000, "busy while pruning", unknown),
            (-32_000, "timeout while waiting for results", unknown),
            (-32_000, "execution aborted (timeout = 5s)", unknown),
            (-32_000, "missing trie node", unknown),
            (-32_003, "insufficient funds for gas * price + value", unknown),
            (-32_005, "rate limit exceeded", unknown),
            (-32_603, "EVM error: database error", unknown),
        ] {
            let it = Problem::Call { code, message: message.to_owned() };
            assert_eq!([it.lacks_logs(), it.has_too_many_logs(), it.is_halt()], expected, "{message}");
        }
    }

    #[test]
    fn smaller_range_helps_against_no_status_about_access_or_rate() {
        for (status, expected) in [(400, true), (413, true), (504, true), (401, false), (429, false)] {
            let problem = Problem::Status { status, message: String::new(), failures: Vec::new() };
            assert_eq!(problem.may_be_range_limit(), expected, "{status}");
        }
    }
}
