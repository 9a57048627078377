//! Troubleshooting steps for an alert. `hearth-status` chooses the steps and writes their text.

use serde::{Deserialize, Serialize};

/// One troubleshooting step. A step never runs anything automatically.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct RunbookStep {
    /// The step as a sentence.
    pub say: String,
    /// Whether the node can see that the step is done. `None` if only the owner can tell.
    pub done: Option<bool>,
    /// An action that helps with the step, or `None` if it's only a matter of waiting.
    pub then: Option<StepAction>,
}

/// Help for a step.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum StepAction {
    /// Open a page in the app.
    Open { place: StepPlace },
    /// Run a command in a terminal of this computer. On Windows it is for PowerShell.
    Run {
        /// The command, quoted for the shell.
        command: String,
    },
    /// Copy a message to send to the other operators.
    Copy { text: String },
    /// Measure again.
    Measure,
}

/// A page in the app that helps with a step.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum StepPlace {
    /// The cluster with its operators.
    Cluster,
    /// Missed duties of the cluster.
    Misses,
    /// Beacon nodes in the settings.
    Beacons,
    /// Log of the node.
    Log,
    /// Exits of validators.
    Exit,
    /// An exit that the withdrawal address requests, without the other operators.
    ForceExit,
    /// The splits of the validators' keys for Izar.
    Split,
}

impl StepPlace {
    /// The equivalent of this page on the command line.
    pub const fn command(self) -> &'static str {
        match self {
            Self::Cluster => "hearth status",
            Self::Misses => "hearth validator duties --misses",
            Self::Beacons => "hearth doctor beacons",
            Self::Log => "hearth logs --level warn --explain",
            Self::Exit => "hearth validator exit",
            Self::ForceExit => "hearth validator force-exit --help",
            Self::Split => "hearth keys split-xmss",
        }
    }
}

/// Returns the position of the first step that isn't known to be done, or `None` if all are.
pub fn first_open(steps: &[RunbookStep]) -> Option<usize> {
    steps.iter().position(|step| step.done != Some(true))
}
