//! Parts that `xtask` shares with `xtask-tools`.
//!
//! ```text
//! steps     numbered steps of a task, and commands
//! prepare   tools that a machine needs
//! compile   development builds, which all tasks share
//! assets    files of a release
//! ```

pub mod assets;
pub mod compile;
pub mod prepare;
pub mod steps;
