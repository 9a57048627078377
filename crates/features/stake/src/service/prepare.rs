//! Checks and explains a transaction, and hands it to the owner.

use hearth_api::cluster::ClusterReply;
use hearth_api::deposit::DepositProgress;
use hearth_api::earnings::Coin;
use hearth_api::error::UiError;
use hearth_api::stake::{PrepareStakeReply, PrepareStakeRequest, StakeKind};
use hearth_beacon::ValidatorName;
use hearth_home::clock;
use hearth_text::text;

use super::address::sender;
use super::{Host, StakeService, parse, refused};
use crate::book::Book;
use crate::check::{Order, Refusal, all_refuse, blind_exit, by_all, check};
use crate::contracts::Contracts;
use crate::controller::{Controller, Form};
use crate::explain::{Explanation, explain, explain_blind};
use crate::follow::Request;
use crate::read::{Wanted, of_each};
use crate::state::ChainState;
use crate::transaction::request_value;

/// Value of a request, in wei, above which the owner should wait: 0.001 ETH.
const DEAR_WEI: u128 = 1_000_000_000_000_000;

/// Forced exit of the validator with this public key, for an owner without a running node. Nothing is checked.
pub fn exit_without_node(chain_id: u64, validator: &str) -> Result<PrepareStakeReply, UiError> {
    let checked = match parse(validator)? {
        ValidatorName::Key(key) => blind_exit(chain_id, key, None),
        ValidatorName::Index(_) => None,
    };
    let checked = checked.ok_or_else(|| refused(text!("stake.refusal.needsKey")))?;
    let Explanation { title, effects, warnings } = explain_blind(&checked);
    let transaction = Some(checked.transaction(title.clone(), None));
    Ok(PrepareStakeReply { title, effects, warnings, hash: checked.hash(), request: None, transaction })
}

impl<H: Host> StakeService<H> {
    /// Explains a transaction. With the hash of that explanation, stores it and returns it.
    ///
    /// Errors: the chain would ignore it, it would harm the owner, or an earlier one is on its way.
    pub async fn prepare(&self, request: PrepareStakeRequest) -> Result<PrepareStakeReply, UiError> {
        let PrepareStakeRequest { kind, validator, amount, target, anyway, seen } = request;
        let clusters = self.clusters().await;
        let is_exit = kind == StakeKind::ForceExit;
        let name = parse(&validator)?;
        let target = target.as_deref().map(parse).transpose()?;
        let key = clusters.key(name);
        // No beacon node can then give the index to another validator.
        let validator = key.map_or(name, ValidatorName::Key);
        let order = Order { kind, validator, amount, target };
        let cluster = key.and_then(|key| clusters.of(key));
        let plan = cluster.filter(|_| kind == StakeKind::Deposit).and_then(|it| self.host.plan(it.cluster));

        let mut memory = self.memory.lock().await;
        // No fault of the disk prevents an exit.
        let book = match self.book(&mut memory).await {
            Err(_) if is_exit => None,
            book => Some(book?),
        };
        let deposits = matches!(kind, StakeKind::Deposit | StakeKind::Add);
        let wanted = Wanted { names: target.into_iter().chain([validator]).collect(), deposits, checks: true };
        let states = match self.host.beacons() {
            Some(beacons) => of_each(&beacons, &wanted).await,
            None => Vec::new(),
        };
        let check = |state: &ChainState| check(&order, state, &clusters.validators, plan.as_ref());
        let (checked, state, doubt) = match by_all(&states, kind, check) {
            Ok((checked, state)) => (checked, Some(state), None),
            Err(refusal) if is_exit && !all_refuse(&states, check) => {
                let doubt = states.iter().any(Result::is_ok).then_some(refusal);
                let known = self.chain_id(cluster).zip(key);
                let checked = known.and_then(|(chain_id, key)| blind_exit(chain_id, key, clusters.named(name)));
                let no_key = || refused(doubt.clone().unwrap_or_else(|| text!("stake.refusal.needsKey")));
                (checked.ok_or_else(no_key)?, None, doubt)
            }
            Err(refusal) => return Err(refused(refusal)),
        };
        book.as_ref().map_or(Ok(()), |book| book.allows(checked.validator, kind)).map_err(refused)?;
        let copy_warning = match checked.action.recipient(checked.validator) {
            Some(key) => self.host.check_copies(key, clusters.of(key).is_some()).await.map_err(refused)?,
            None => None,
        };
        let url = self.host.execution_client().filter(|_| !deposits || checked.sender.is_some());
        let contracts = Contracts::connect(url, checked.chain_id).await;
        let requests = contracts.as_ref().filter(|_| !deposits);
        let (sender, fee) = tokio::join!(sender(checked.sender, checked.chain_id, contracts.as_ref()), async {
            requests?.fee(&checked.call.to).await
        });
        let mut explanation = state.map_or_else(|| explain_blind(&checked), |state| explain(&checked, state));
        let form = Form::choose(&sender, &checked, &mut explanation).map_err(refused)?;
        let Explanation { title, effects, mut warnings } = explanation;
        warnings.extend(doubt);
        warnings.extend(copy_warning);
        let paid =
            state.filter(|_| kind == StakeKind::Add).and_then(|it| it.validator(checked.validator)?.address());
        if let Some(address) = paid
            && let Some(Controller::Manager(_)) = Controller::by_address(address, checked.chain_id).await
        {
            warnings.push(text!("stake.warning.manager"));
        }
        let depositing = cluster.filter(|_| kind == StakeKind::Deposit);
        if let Some((cluster, book)) = depositing.zip(book.as_ref()) {
            warnings.extend(self.other_deposits(cluster, book, anyway).map_err(refused)?);
        }

        let from_block = requests.map(|contracts| contracts.head.saturating_add(1));
        let request_wei = fee.and_then(request_value);
        if fee.is_some() && request_wei.is_none() {
            // The client may lie about the fee.
            if !is_exit {
                return Err(refused(text!("stake.refusal.fee")));
            }
            warnings.push(text!("controller.request.fee"));
        }
        let dear =
            request_wei.filter(|wei| *wei > DEAR_WEI).and_then(|wei| u64::try_from(wei / 1_000_000_000).ok());
        warnings.extend(dear.map(|gwei| text!("stake.warning.fee", value = Coin::default().amount(gwei))));

        let mut reply = PrepareStakeReply {
            title,
            effects,
            warnings,
            hash: form.hash(&checked),
            request: None,
            transaction: None,
        };
        let Some(seen) = seen else { return Ok(reply) };
        if seen != reply.hash {
            return Err(refused(text!("stake.refusal.changed")));
        }
        if let Some(mut book) = book {
            let new = |id| Request::new(id, reply.title.clone(), &checked, state, clock::now().get());
            let id = book.add(|id| {
                let mut request = new(id).with_answers(states.iter().flatten());
                request.from_block = from_block;
                request
            });
            match self.store(&mut memory, book).await {
                Err(_) if is_exit => {}
                stored => reply.request = stored.map(|()| Some(id))?,
            }
        }
        tracing::info!(?kind, validator = %checked.validator, "prepared a transaction");
        if let Some(cluster) = depositing {
            self.host.announce_deposit(cluster.cluster, DepositProgress::Making).await;
        }
        self.changed.notify_one();
        Ok(PrepareStakeReply {
            transaction: Some(form.transaction(&checked, reply.title.clone(), request_wei)),
            ..reply
        })
    }

    /// Warns of deposits that operators have announced, and that no beacon node may have yet.
    fn other_deposits(&self, of: &ClusterReply, book: &Book, anyway: bool) -> Result<Vec<String>, Refusal> {
        let view = self.host.view();
        let mut warnings = Vec::new();
        let keys = Vec::from_iter(of.validators.iter().map(|it| it.pubkey));
        let Some(cluster) = view.clusters.iter().find(|it| it.id == of.cluster) else { return Ok(warnings) };
        for word in &cluster.deposit.said {
            match cluster.seats.iter().find(|seat| seat.number == word.seat) {
                Some(seat) if seat.me && word.made => return Err(text!("stake.refusal.sentByFile")),
                Some(seat) if seat.me && !book.has_announced(&keys, word.at_ms) => {
                    return Err(text!("stake.refusal.begunByFile"));
                }
                Some(seat) if !seat.me => {
                    warnings.push(text!("stake.warning.announced", name = seat.called_first()))
                }
                _ => {}
            }
        }
        if warnings.is_empty() || anyway { Ok(warnings) } else { Err(warnings.join(" ")) }
    }
}
