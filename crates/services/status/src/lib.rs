//! Interprets a node's state: is it healthy, which alerts are open, and why was a duty missed?
//!
//! The node collects facts about its clusters in a *view*, a snapshot whose types are defined in
//! `hearth-api`. This crate draws the conclusions from those facts and puts them into words. Only
//! the node uses it. The app and the command line just display what the node sends them.
//!
//! ```text
//! health.rs          the health of each cluster and of the node
//! own_part.rs        the health of a node that runs as an SSV operator
//! verdict.rs         whether the node is signing, and whether it should be
//! affected.rs        which open alerts affect a cluster
//! operator_state.rs  whether an operator is signing
//! presence.rs        who is signing right now, for decisions in other crates
//! guide.rs           the setup checklist and the user's to-do list
//! alerts.rs          when alerts start and end; alerts/table.rs defines each kind
//! runbook.rs         troubleshooting steps for each kind of alert
//! readiness.rs       whether the operators and validators are ready for upcoming upgrades
//! izar_plans.rs      what will become of each validator at Izar
//! split_cover.rs     from when on no ready split signs for a validator
//! split_facts.rs     the facts by which a node plans and accepts splits
//! fork_support.rs    what an operator's reports say about a fork
//! checks.rs          grades measurements of the computer and its connections
//! fill_trend.rs      forecasts when the disk will be full
//! duty.rs            explains a missed duty
//! explain.rs         finds the cause of a miss by comparing all operators' accounts
//! earnings.rs        computes earnings from balances
//! performance.rs     compares attestations with the network and with an earlier period
//! charter.rs         text for the operators' agreement and its monthly report
//! diversity.rs       what happens if a shared client, provider or connection fails
//! outages.rs         finds operators that go offline together
//! replay.rs          how past duties would have gone without certain operators
//! restart.rs         finds a good time to restart the node
//! publish.rs         publishes a view once its health has been computed
//! ```
//!
//! Invariants:
//!
//! - **Every published view has been assessed.** [`Publisher`] only accepts a [`JudgedView`], and
//!   only [`judge`] creates one.
//! - **Health is computed in one place.** Everything else only displays it.
//! - **No I/O.** This crate uses no sockets, files or clocks. The time is passed in.

mod affected;
mod alerts;
mod charter;
mod checks;
mod date;
mod diversity;
mod duty;
mod earnings;
mod explain;
mod fill_trend;
mod fork_support;
mod guide;
mod health;
mod izar_plans;
mod older_forms;
mod operator_state;
mod outages;
mod own_part;
mod performance;
mod presence;
mod publish;
mod readiness;
mod replay;
mod required_forks;
mod restart;
mod runbook;
mod split_cover;
mod split_facts;
mod verdict;

pub use alerts::{
    Absence, AlertEngine, FeeEvent, SsvBalance, SsvCluster, SsvCopy, SsvOperator, SsvStatus,
    Transition, withholds_signatures,
};
pub use charter::{describe_charters, describe_report};
pub use checks::{Machine, check, checks};
pub use date::utc_date;
pub use diversity::{
    Meaning, company_in, diversity, diversity_of_seats, meanings, offline_without, typed_parts,
    with_other_part,
};
pub use duty::Miss;
pub use earnings::{Account, InBlocks, Interval, RewardRates, Settlement};
pub use explain::duty_cause;
pub use fill_trend::FillTrend;
pub use guide::{
    CLUSTER_STEPS, DoubtfulSettings, GuideInputs, MemberTurn, OwnerFacts, clients_step,
    has_bls_ended, is_connecting, setup_step,
};
pub use health::{HealthInputs, JudgedView, describe_stop_effect, health_state, judge, sentence};
pub use izar_plans::IzarPlans;
pub use older_forms::excuse_older_forms;
pub use operator_state::{describe_self_report, has_stopped, misses_attestations, proof_slots};
pub use outages::offline_together;
pub use performance::{compare, vote_rewards, watch_result};
pub use presence::{
    BeaconPresence, ChainTiming, ClusterPresence, NodePresence, NodeProgram, OperatorPresence,
    OperatorSigning, OwnSigning, PresenceWatch, TrialPresence,
};
pub use publish::Publisher;
pub use readiness::{check_izar_choice, readiness};
pub use replay::what_if;
pub use required_forks::RequiredForks;
pub use restart::{AwaitedBlocks, RESTART_MS, absence_obstacle, can_spare_this_node, restart_time};
pub use runbook::{Situation, describe_cost_of_waiting, handbook, is_alert_code, runbook};
pub use split_facts::{SplitEligibility, SplitFactsWatch};
pub use verdict::{NodeVerdict, node_verdict};
