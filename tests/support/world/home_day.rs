//! A bad day at home: four operators with slow uplinks and unreliable computers run their
//! validators for 24 hours at mainnet's timing and sizes. It counts the duties that they lose, next
//! to those that a single validator client would lose in one of the same homes.
//!
//! This is a model, and its rates are assumptions. Unlike [`crate::bad_day`], it has no dishonest
//! operators, lost data or forks, and it always leaves a threshold of operators healthy.
//!
//! ```text
//! rates          the assumptions
//! schedule       draws the day's outages from a seed
//! homes          carries messages between the operators, and requests to their beacon nodes
//! duties         which duties are due, and when each must be on chain
//! play           runs the day, and finds the cause of each loss
//! signer_rules   which losses a split's rules require after Izar
//! single_client  what a single validator client loses
//! report         the tables
//! ```

mod duties;
mod homes;
mod play;
mod rates;
mod report;
mod schedule;
mod signer_rules;
mod single_client;

use hearth_crypto::SecretKey;
use hearth_duties::DutyEvent;
use hearth_sim::chain::Chain;
use hearth_types::{BlockSizes, UnixMillis};
pub use homes::Homes;
pub use play::play;
pub(crate) use rates::{END_EPOCH, USUAL_PERIOD};
pub use rates::{SLOTS_PER_EPOCH, VALIDATORS};
pub use report::Report;

use crate::clients::{Clients, Route, RouteFault};

/// A cluster or a committee whose nodes all start at genesis. Operators are known by their
/// positions, from 0.
pub trait HomeRunner {
    /// The chain, with the duties of [`assign_duties`].
    fn chain(&self) -> &Chain;

    /// The homes that the operators use.
    fn homes(&self) -> &Homes;

    /// The validators' full keys, by index. They show which validators are aggregators.
    fn secrets(&self) -> &[SecretKey];

    /// Everything that the operators have reported.
    fn events(&self) -> impl Iterator<Item = &DutyEvent>;

    /// Whether an operator is running, and may sign for all validators.
    fn is_signing(&self, operator: usize) -> bool;

    /// Runs until a time.
    fn run(&mut self, until: UnixMillis);

    /// Applies a change now.
    fn apply(&mut self, change: Change);
}

/// Something that happens to an operator, or to the connection between two of them.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Change {
    /// The computer stops, and the beacon node forgets what it has been told.
    Stop {
        /// The operator.
        operator: usize,
        /// How long the others take to notice.
        noticed_after_ms: u64,
    },
    /// The operator's node starts.
    Start(usize),
    /// The operator's Ethereum clients begin to refuse every request.
    ClientsFail(usize),
    /// They respond again.
    ClientsRecover(usize),
    /// The connection between two operators ends. [`Homes`] loses their messages.
    Disconnect([usize; 2]),
    /// They're connected again.
    Reconnect([usize; 2]),
}

/// Gives a chain the day's duties and block sizes.
pub const fn assign_duties(chain: Chain) -> Chain {
    chain.with_mainnet_committees(rates::SLOTS_PER_PROPOSAL).with_block_sizes(BlockSizes::FULL)
}

/// An operator's clients between [`Change::ClientsFail`] and [`Change::ClientsRecover`].
pub fn failing_clients() -> Clients {
    let faults = Route::ALL.map(|route| (route, RouteFault::Fails));
    Clients { faults: faults.into(), ..Clients::default() }
}
