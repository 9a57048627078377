//! Texts in the output of a failed test that decide whether `cargo xtask test` repeats it. That
//! program includes this file.

/// Marks a failure that a lack of CPU time can cause: a wait has timed out, or a duty was
/// late or missed.
///
/// It belongs into the first line of the panic message. A test is repeated only if all its panics
/// have it.
pub const LATE: &str = "[late]";

/// Reports a node's panic, a slashable pair or a leaked secret. The test isn't retried, even if its
/// own failure is [`LATE`].
pub const NEVER_REPEAT: &str = "[never repeat]";
