//! Izar in the beacon API and the execution client: registering a key, and the endpoints that
//! change at the fork. It follows drafts, and responds as Prysm's Izar branch does.

mod contract;
#[cfg(test)]
mod tests;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router};
pub(super) use contract::Registry;
pub use contract::{ContractCode, REGISTRATION_CONTRACT, RegistrationContract};
use hearth_types::{
    ChainSpec, Epoch, ExecutionAddress, ForkName, ForkSchedule, ForkVersion, ScheduledFork, Slot,
    ValidatorIndex, ValidatorPubkey,
};
use hearth_xmss::KeyRecord;
use serde::Serialize;
use serde_json::{Value, json};

use super::deposits::final_slot;
use super::execution::chain_id;
use super::practice::call_in;
use super::{Behavior, SharedChain, data, refuse};
use crate::chain::Chain;
use crate::requests::izar::RegistrationRequest;
pub use crate::requests::izar::{IzarKey, Registration};

const FORK_VERSION: ForkVersion = ForkVersion::new([9, 0, 0, 0x42]);
/// Close to what Geth estimates for a registration.
const REGISTRATION_GAS: u64 = 250_000;

impl SharedChain {
    /// Deploys the registration contract, and applies Izar's rules from `epoch` on. With
    /// [`Epoch::FAR_FUTURE`], the fork has no date yet. Requests wait until Heze.
    pub fn schedule_izar(&self, epoch: Epoch) {
        let mut chain = self.lock();
        let mut forks = chain.spec().forks.forks().to_vec();
        forks.retain(|fork| fork.name != ForkName::Izar);
        if epoch != Epoch::FAR_FUTURE {
            forks.push(ScheduledFork { name: ForkName::Izar, epoch, version: FORK_VERSION });
        }
        if let Ok(forks) = ForkSchedule::new(forks, chain.spec().forks.horizon()) {
            chain.plan(forks);
        }

        self.deposits.note_change();
        self.balances.with_contracts(|contracts, _| {
            contracts.registry.get_or_insert_with(|| Registry::new(chain_id(chain.spec())));
        });
    }

    /// Moves or changes the contract of [`Self::schedule_izar`]. Requests that are still queued at
    /// an earlier address never reach the beacon chain.
    pub fn set_registration_contract(&self, contract: RegistrationContract) {
        self.with_registry(|registry| registry.contract = contract);
    }

    /// Puts a registration into the next block, without its proof. Returns its slot.
    pub fn register_key(
        &self,
        sender: ExecutionAddress,
        validator: ValidatorPubkey,
        pq_data: [u8; 80],
    ) -> Slot {
        let slot = self.lock().use_nonce(sender);
        let request = RegistrationRequest { sender, validator, pq_data, sweep_threshold: 0 };
        self.with_registry(|registry| registry.add(request, slot));
        slot
    }

    /// Puts a registration into the genesis state, where it's already finalized.
    pub fn register_key_at_genesis(&self, validator_index: ValidatorIndex, record: KeyRecord) {
        self.balances.add_registration(Registration {
            validator_index,
            pq_data: record.to_bytes(),
            target_index: validator_index,
            sweep_threshold: 0,
            slot: Slot::new(0),
        });
    }

    /// The registrations in the head state, or in the last one before Izar.
    pub fn registrations(&self) -> Vec<Registration> {
        let head = self.lock().head();
        self.balances.with_state(|state| state.registrations_at(head))
    }

    /// From the fork on, lets the validators that have registered in time sign with their new keys.
    pub(super) fn adopt_registered_keys(&self, chain: &mut Chain) {
        let Some(izar) = chain.izar() else { return };
        if !chain.is_izar(chain.head()) {
            return;
        }

        let finalized = final_slot(chain.spec(), chain.spec().first_slot(izar));
        for index in chain.validators() {
            let last = self.balances.with_state(|state| state.final_registration(index, finalized));
            if let Some(registration) = last {
                chain.register_izar_key(index, KeyRecord::from_bytes(&registration.pq_data));
            }
        }
    }

    fn with_registry<T>(&self, work: impl FnOnce(&mut Registry) -> T) -> Option<T> {
        self.balances.with_contracts(|contracts, _| contracts.registry.as_mut().map(work))
    }

    /// Responds to a JSON-RPC request that runs or reads the registration contract.
    pub(super) fn answer_registry(&self, request: &Value) -> Option<Result<Value, Value>> {
        let first = request.pointer("/params/0")?;
        let contract = self.with_registry(|registry| registry.contract)?;
        let result = match request.get("method")?.as_str()? {
            "eth_call" => json!("0x"),
            "eth_estimateGas" => json!(format!("{REGISTRATION_GAS:#x}")),
            "eth_getCode" if first.as_str()?.parse().ok() == Some(contract.address) => {
                let is_deployed = contract.code == ContractCode::Verifying;
                return Some(Ok(json!(if is_deployed { "0xfe" } else { "0x" })));
            }
            _ => return None,
        };

        let call = call_in(first).ok().filter(|call| call.to == contract.address)?;
        let sender = call.from.unwrap_or(ExecutionAddress::new([0; 20]));
        let outcome =
            self.with_registry(|it| it.check(sender, call.value_wei.get(), &call.data))?;
        Some(
            outcome
                .map(|_| result)
                .map_err(|_| json!({ "code": 3, "message": "execution reverted", "data": "0x" })),
        )
    }
}

impl Registry {
    /// The contract's entry in `systemContracts` of `eth_config`, for the fork that starts in
    /// `slot`.
    pub(super) fn system_contract(&self, spec: &ChainSpec, slot: Slot) -> Option<(String, Value)> {
        let name = "VALIDATOR_PQ_REGISTRATION_REQUEST_PREDEPLOY_ADDRESS";
        (self.contract.is_in_config && spec.is_of(ForkName::Heze, slot))
            .then(|| (name.to_owned(), json!(self.contract.address)))
    }
}

pub(super) fn router() -> Router<SharedChain> {
    Router::new()
        .route("/eth/v1/beacon/states/{slot}/validator_pq_registrations", get(registrations))
        .route("/eth/v2/debug/beacon/states/{slot}", get(whole_state))
}

/// Resolves a state ID. `None` if this beacon node doesn't have that state.
fn slot_of_state(shared: &SharedChain, id: &str) -> Option<Slot> {
    let head = shared.own_head();
    match id {
        "head" => Some(head),
        "finalized" => Some(final_slot(shared.lock().spec(), head)),
        _ => id.parse().ok().filter(|slot| *slot <= head),
    }
}

/// The list in the state of `slot`. Only states of Heze have one.
fn list_at(shared: &SharedChain, slot: Slot) -> Option<Value> {
    let is_heze = shared.lock().spec().is_of(ForkName::Heze, slot);
    let list = shared.balances.with_state(|state| state.registrations_at(slot));
    is_heze.then(|| list.into_iter().map(Registration::to_json).collect())
}

async fn registrations(State(shared): State<SharedChain>, Path(id): Path<String>) -> Response {
    if !shared.conduct.has(Behavior::RegistrationsRoute) {
        return (StatusCode::NOT_FOUND, "404 page not found\n").into_response();
    }
    match slot_of_state(&shared, &id).map(|slot| list_at(&shared, slot)) {
        Some(Some(list)) => data(list),
        Some(None) => refuse(StatusCode::BAD_REQUEST, "this state has no registrations"),
        None => refuse(StatusCode::NOT_FOUND, "state not found"),
    }
}

/// Responds with a reduced state in JSON.
async fn whole_state(State(shared): State<SharedChain>, Path(id): Path<String>) -> Response {
    let Some(slot) = slot_of_state(&shared, &id) else {
        return refuse(StatusCode::NOT_FOUND, "state not found");
    };
    let list = list_at(&shared, slot);

    let chain = shared.lock();
    let past = shared.balances.at(slot).map(|_| slot);
    let validators = chain.validators().filter_map(|index| {
        Some(shared.balances.validator(index, past, &chain, &shared.deposits)?.0.to_json())
    });
    let mut state = serde_json::Map::from_iter([
        ("slot".to_owned(), json!(slot)),
        ("validators".to_owned(), validators.collect()),
    ]);
    state.extend(list.map(|list| ("validator_pq_registrations".to_owned(), list)));

    let version = chain.spec().fork_at(slot).map_or("unknown", ForkName::as_str);
    let body = json!({
        "version": version,
        "execution_optimistic": false,
        "finalized": id == "finalized",
        "data": state,
    });
    ([("eth-consensus-version", version)], Json(body)).into_response()
}

/// A list of duties as in the beacon API, where a key of Izar has no leading zeros.
pub(super) fn duties_json(duties: &[impl Serialize]) -> Value {
    let mut list = json!(duties);
    for key in list.as_array_mut().into_iter().flatten().filter_map(|it| it.get_mut("pubkey")) {
        let padded = key.as_str().and_then(|text| text.parse::<ValidatorPubkey>().ok());
        if let Some(unpadded) = padded.and_then(|padded| padded.as_izar_key()) {
            *key = json!(unpadded);
        }
    }
    list
}

/// Prysm's error for a getter that Izar's types don't have.
pub(super) fn unsupported(part: &str) -> Response {
    let message = format!("{part} is not supported for izar: unsupported getter");
    refuse(StatusCode::INTERNAL_SERVER_ERROR, &message)
}

/// Responds to the requests that Izar breaks or empties, and passes on all others.
pub(super) async fn apply(
    State(shared): State<SharedChain>,
    request: Request,
    next: Next,
) -> Response {
    match changed_response(&shared, request.uri().path()) {
        Some(response) => response,
        None => next.run(request).await,
    }
}

fn changed_response(shared: &SharedChain, path: &str) -> Option<Response> {
    let izar = shared.lock().izar()?;
    let head = shared.own_head();
    let has_forked = shared.lock().is_izar(head);
    let has_orbit = shared.conduct.has(Behavior::HasOrbit) || shared.lock().has_orbit();
    let is_izar = |epoch: &str| epoch.parse().is_ok_and(|epoch: Epoch| epoch >= izar);

    Some(match Vec::from_iter(path.split('/').skip(3)).as_slice() {
        ["validator", "duties", "attester" | "proposer" | "ptc", epoch]
            if !has_forked && is_izar(epoch) =>
        {
            let message =
                format!("Duties for the Izar fork epoch {izar} are not available until the fork");
            refuse(StatusCode::BAD_REQUEST, &message)
        }
        _ if !has_forked => return None,

        ["validator", "duties", "sync", _] | ["beacon", "states", "head", "pending_deposits"] => {
            data(json!([]))
        }
        ["validator", "aggregate_attestation"] => {
            refuse(StatusCode::NOT_FOUND, "No matching attestations found")
        }
        ["beacon", "pool", "voluntary_exits"] => {
            refuse(StatusCode::BAD_REQUEST, "Invalid exit: signature did not verify")
        }
        ["beacon", "headers"] => unsupported("Header"),
        ["beacon", "blocks", _, "attestations"] => unsupported("Attestation"),
        ["beacon", "rewards", "blocks" | "sync_committee", _]
        | ["beacon", "states", _, "sync_committees"] => unsupported("SyncAggregate"),
        ["beacon", "rewards", "attestations", epoch] if is_izar(epoch) && has_orbit => {
            refuse(StatusCode::INTERNAL_SERVER_ERROR, "Could not get attestation rewards")
        }
        _ => return None,
    })
}
