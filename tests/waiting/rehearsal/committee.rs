//! A rehearsal with SSV Network: the owner, a friend and two professionals.

use hearth_api::committee::{Committee, CommitteeAction as Action, CommitteeTerms};
use hearth_api::forming::OwnSeat;
use hearth_api::seats::SeatKind::{Friend, Me, Professional};
use hearth_api::ssv::{SsvReply, SsvServer, SsvTask};
use hearth_api::ssv_changes::SsvChange;
use hearth_demo::rehearsal::back_up_committee;

use super::*;

#[tokio::test]
async fn owner_friend_and_two_professionals_follow_the_checklist_to_an_attestation_across_a_restart()
 {
    let home = tempfile::tempdir().unwrap();
    let mut app = App::start(home.path()).await;
    let terms = CommitteeTerms {
        network: "practice".into(),
        seats: vec![Me, Friend, Professional, Professional],
        account: app.state.wallet.clone(),
        withdrawal_address: app.state.wallet.clone(),
        validators: 1,
        compounding: true,
        amount_eth: 32,
    };
    app.ask(CommitteeRequest::Plan {
        terms,
        seat: OwnSeat { nickname: "Sam".into(), ..OwnSeat::default() },
        name: Some("Family".into()),
    })
    .await;
    app.back_up_for(Action::CreateKey).await;

    while app.state.open_invitations == 0 {
        app.read().await;
    }
    app.send(RehearsalCommand::Invite).await.unwrap();
    app.due(Action::CompareWords).await;
    while app.state.operators[0].words.is_empty() {
        app.read().await;
    }
    app.ask(CommitteeRequest::ConfirmWords {
        seat: 2,
        words: app.state.operators[0].words.clone(),
    })
    .await;

    app.pay_for(Action::RegisterOperator).await;
    // The ceremony needs the friend's connection again.
    app.send(RehearsalCommand::Stop { operator: OWN_NODE }).await.unwrap();
    app.send(RehearsalCommand::Start { operator: OWN_NODE }).await.unwrap();
    app.prepare_for(Action::AdmitOwner).await;
    app.succeeds(&["cluster", "committee", "send", "--browser", "--yes"]).await;
    assert_eq!(app.state.operators.len(), 3, "no professional runs before the directory is loaded");
    app.perform(SsvTask::LoadDirectory).await;

    let seats = app.due(Action::Choose).await.seats;
    let homes: Vec<u64> =
        seats.into_iter().filter_map(|seat| Some(seat.operator?.number)).collect();
    let suggested =
        app.perform(SsvTask::Suggest { seats: 4, numbers: homes.clone(), known: Vec::new() }).await;
    let others =
        suggested.operators.unwrap().requested.into_iter().filter(|number| !homes.contains(number));
    let professionals =
        others.map(|operator| SsvServer { operator, ..SsvServer::default() }).collect();
    app.ask(CommitteeRequest::Choose { professionals }).await;

    let seats = app.due(Action::Begin).await.seats;
    app.ask(CommitteeRequest::Begin {
        operators: seats.iter().filter_map(|it| it.operator.clone()).collect(),
    })
    .await;
    app.back_up_for(Action::Backup).await;
    app.pay_for(Action::Register).await;

    // Each duty then needs the key shares of both homes.
    let operator = app.state.operators.iter().find(|it| it.name == seats[3].name).unwrap().id;
    app.send(RehearsalCommand::Stop { operator }).await.unwrap();
    let Committee { keyshares, validators, .. } = app.due(Action::Deposit).await;
    let subject = validators[0].to_string();
    app.pay_request(PrepareStakeRequest {
        keyshares,
        ..PrepareStakeRequest::new(StakeKind::Deposit, &subject, None)
    })
    .await;

    let change = SsvChange::AddBalance { days: 365 };
    let added = app
        .perform(SsvTask::Prepare { subject, operators: Vec::new(), change, preview: false })
        .await;
    app.send_from_wallet(added.prepared.unwrap().transaction).await;

    app.checklist("an attestation on the chain", |committee| committee.finished).await;
    let watched =
        app.perform(SsvTask::Watch { subject: app.state.wallet.clone() }).await.watched.unwrap();
    assert_eq!(watched.clusters[0].runway_days, Some(364));

    let view = app.until("the paid fees and the stake", async |node| {
        let view = node.status(StatusRequest {}).await?;
        let is_shown =
            view.node.paid_fees.iter().any(|fees| fees.days == Some(364) && fees.name == "Family");
        Ok((is_shown && view.clusters[0].earnings.balance.is_some()).then_some(view))
    });
    let view = view.await;
    assert_eq!(
        (view.node.paid_fees[0].stake_eth, &view.node.paid_fees[0].unknown),
        (Some(32), &None)
    );
    let committee = &view.clusters[0];
    assert_eq!((committee.name.as_str(), committee.for_customers), ("Family", false));
    assert!(committee.seats.iter().any(|seat| seat.called() == "Maya"));
    assert_eq!(app.state.operators.iter().filter(|it| !it.outside).count(), 3);
}

impl App {
    async fn ask(&self, request: CommitteeRequest) {
        self.node().await.committee(request).await.unwrap();
    }

    async fn checklist(&self, what: &str, is_reached: impl Fn(&Committee) -> bool) -> Committee {
        self.until(what, async |node| {
            match node.committee(CommitteeRequest::Show).await?.committee {
                Some(committee) if is_reached(&committee) => Ok(Some(committee)),
                other => Err(UiError::value_refused(format!("{other:?}"))),
            }
        })
        .await
    }

    async fn due(&self, action: Action) -> Committee {
        self.checklist(&format!("{action:?}"), |committee| committee.due == Some(action)).await
    }

    async fn back_up_for(&self, action: Action) {
        let committee = self.due(action).await;
        back_up_committee(&mut self.node().await, &committee, Path::new(&self.state.files))
            .await
            .unwrap();
    }

    async fn prepare_for(&self, action: Action) -> Transaction {
        self.due(action).await;
        // Like the UI, only ask for days of fees when registering the validators.
        let days = if action == Action::Register { Some(180) } else { None };
        let reply = self.node().await.committee(CommitteeRequest::Prepare { days }).await.unwrap();
        reply.prepared.unwrap().transaction
    }

    async fn pay_for(&mut self, action: Action) {
        let transaction = self.prepare_for(action).await;
        self.send_from_wallet(transaction).await;
    }

    async fn perform(&self, task: SsvTask) -> SsvReply {
        let what = format!("{task:?}");
        self.node()
            .await
            .ssv_start(SsvStartRequest { network: "practice".into(), task })
            .await
            .unwrap();
        let ended = self.until(&what, async |node| {
            Ok(Some(node.ssv(SsvRequest {}).await?).filter(|it| it.running.is_none()))
        });
        let reply = ended.await;
        assert_eq!(reply.failed, None, "{what}");
        reply
    }
}
