//! The disk that the nodes of tests see. `xtask` includes this file.

/// Variable and value with which a node reports ample free space, whatever its disk has.
pub const AMPLE_DISK: (&str, &str) = ("HEARTH_TEST_FREE_MIB", "90000");
