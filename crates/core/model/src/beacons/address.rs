//! Describes why an Ethereum client's address may not work from where the node runs, even though
//! the client is running, and how to fix it.

use hearth_text::text;
use serde::{Deserialize, Serialize};

/// What Hearth knows about an address at which nothing responds.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum AddressProblem {
    /// The node runs in a container, so `localhost` is that container.
    LocalhostInContainer,
    /// The node runs in a container, and the address is that of the container's host.
    ContainerHost,
    /// The node runs in a container, and the name looks like that of another container.
    OtherContainer,
    /// The name only exists in a Docker network, and the node isn't in one.
    OutsideDocker,
    /// The name only exists in Dappnode's network, and the node isn't connected to it.
    OutsideDappnode,
}

impl AddressProblem {
    /// What to do about it, without a final full stop.
    pub fn remedy(self) -> String {
        match self {
            Self::LocalhostInContainer => text!("address.localhostInContainer"),
            Self::ContainerHost => text!("address.containerHost"),
            Self::OtherContainer => text!("address.otherContainer"),
            Self::OutsideDocker => text!("address.outsideDocker"),
            Self::OutsideDappnode => text!("address.outsideDappnode"),
        }
    }
}
