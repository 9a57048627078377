//! Forms a cluster, or changes who holds its key, together with the other operators. The running node does the work,
//! so the command can be interrupted and continued.

use std::io::IsTerminal as _;
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use hearth_api::client::Client;
use hearth_api::error::{ErrorCode, InputField, UiError};
use hearth_api::forming::{
    BeginCeremonyRequest, ConfirmWordsRequest, EARLIER_HISTORY_MARK, Forming, FormingRequest, FormingSeat,
    FormingStage, LeaveFormingRequest, OwnSeat, PlanChangeRequest, PlanClusterRequest, SetReadyRequest,
    TakeSeatRequest,
};
use hearth_api::settings::SettingsRequest;
use hearth_cluster::disclosure::announcement;
use hearth_types::ClusterId;

use crate::prompt::agreed;
use super::{charon_seat, old_client};
use crate::output::print_json;
use crate::commands::doctor::reach;
use crate::output;
use crate::plan_text::{PlanText, lido_of, plan_text};

/// Time between two requests for the state.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Follows [`announcement`] for a new operator.
const TURN_OFF: &str =
    "To turn this off later: hearth config privacy --stop all, and explain-duties = \"never\" in the settings.";

/// Question if an operator joins a cluster with real money.
const CONTACT: &str = "Have you spoken with the new operator yourself? Type yes to continue:";

/// Options of each change.
#[derive(Args, Clone)]
pub(crate) struct Options {
    /// Name that the other operators see. Default: the one in the settings
    #[arg(long, value_name = "NAME", default_value = "")]
    name: String,
    /// Address at which the other operators reach this node meanwhile. Default: found automatically
    ///
    /// Forward its port to this node, which uses the first free TCP port from 3610 on.
    #[arg(long, value_name = "HOST:PORT")]
    address: Option<String>,
}

impl Options {
    pub(crate) fn seat(&self) -> OwnSeat {
        OwnSeat { nickname: self.name.clone(), address: self.address.clone(), ..OwnSeat::default() }
    }

    /// These options with a name. Asks for one if the settings have none either.
    pub(crate) async fn with_name(&self, node: &mut Client) -> anyhow::Result<Self> {
        if !self.name.trim().is_empty() {
            return Ok(self.clone());
        }
        let stored = node.settings(SettingsRequest { cluster: None }).await?;
        let is_on_command_line = stored.command_line.iter().any(|field| field == "nickname");
        if is_on_command_line || !stored.settings.nickname.trim().is_empty() {
            return Ok(self.clone());
        }
        let asked =
            std::io::stdin().is_terminal().then(|| crate::prompt::answer("Your name, as the other operators see it:"));
        let name = asked.flatten().unwrap_or_default().trim().to_owned();
        anyhow::ensure!(!name.is_empty(), "the other operators need your name. Add --name NAME");
        Ok(Self { name, ..self.clone() })
    }
}

/// Part of this operator in a change.
pub(crate) enum Change {
    /// Plans it and invites the others.
    Plan { cluster: Option<ClusterId>, leaving: Vec<u8>, joins: bool },
    /// Plans a new cluster instead.
    NewCluster(Box<PlanClusterRequest>),
    /// Accepts an invitation.
    Accept(String),
    /// Accepts an invitation to a shared stake, as the member with this wallet.
    Share { link: String, wallet: String },
    /// Has done one of these before.
    Continue,
}

/// Follows a change until its key ceremony ends. `json`: prints each new state as a line of JSON.
pub(crate) async fn run(
    node: &mut Client,
    change: Change,
    options: &Options,
    json: bool,
) -> anyhow::Result<ExitCode> {
    let seat = options.seat();
    let reply = match change {
        Change::Plan { cluster, leaving, joins } => {
            node.plan_change(PlanChangeRequest { cluster, leaving, joins, seat }).await?
        }
        Change::NewCluster(plan) => node.plan_cluster(PlanClusterRequest { seat, ..*plan }).await?,
        Change::Accept(link) => node.take_seat(TakeSeatRequest { link, wallet: None, seat }).await?,
        Change::Share { link, wallet } => {
            node.take_seat(TakeSeatRequest { link, wallet: Some(wallet), seat }).await?
        }
        Change::Continue => node.forming(FormingRequest::default()).await?,
    };
    let mut current = reply.forming;
    let mut shown = String::new();
    let mut in_ceremony = false;
    let mut is_starting = false;
    loop {
        let Some(forming) = current else {
            return Err(no_change().into());
        };
        let text = text(&forming);
        if text != shown {
            output::line(if json { json_line(&forming)? } else { news(&shown, &text).to_owned() });
            shown = text;
        }
        let again = continuation(&forming);
        let was_in_ceremony = std::mem::replace(&mut in_ceremony, forming.stage == FormingStage::Ceremony);
        is_starting &= keeps_start(&forming);

        match forming.stage {
            FormingStage::Formed => return Ok(ExitCode::SUCCESS),
            FormingStage::Refused => return Ok(ExitCode::FAILURE),
            _ if forming.needs_keystores => {
                anyhow::bail!(
                    "the node has restarted. Open the keystores again: {again} --split-keys-dir FOLDER"
                )
            }
            FormingStage::Lobby | FormingStage::Agreeing if was_in_ceremony => {
                output::stderr_line(format!("{} To try again: {again}", unchanged(&forming)));
                return Ok(ExitCode::FAILURE);
            }
            FormingStage::Agreeing if !own(&forming).is_some_and(|seat| seat.agreed) => {
                if !std::io::stdin().is_terminal() {
                    output::stderr_line(format!("Confirm the words in a terminal: {again}"));
                    return Ok(ExitCode::FAILURE);
                }
                let knows_newcomer = forming.change.as_ref().is_some_and(|change| change.needs_contact);
                if !agreed("Do you want this, and do all have the same words? Type yes to continue:", "yes")
                    || (knows_newcomer && !agreed(CONTACT, "yes"))
                {
                    output::stderr_line(format!("Nothing has changed. To continue: {again}"));
                    return Ok(ExitCode::FAILURE);
                }
                let definition_hash = forming.definition_hash.unwrap_or_default();
                node.agree(ConfirmWordsRequest { definition_hash, knows_newcomer }).await?;
                node.set_ready(SetReadyRequest { ready: true }).await?;
            }
            FormingStage::Lobby if !own(&forming).is_some_and(|seat| seat.ready) => {
                node.set_ready(SetReadyRequest { ready: true }).await?;
            }
            FormingStage::Lobby if may_begin(&forming) && !is_starting => {
                is_starting = begin(node, &forming).await?
            }
            _ => {}
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        current = node.forming(FormingRequest::default()).await?.forming;
    }
}

/// Starts the key ceremony. Each attempt of a split needs its own confirmation. `false`: the owner can try again.
async fn begin(node: &mut Client, forming: &Forming) -> anyhow::Result<bool> {
    if forming.plan.split.is_empty() {
        node.begin_ceremony(BeginCeremonyRequest::default()).await?;
        return Ok(true);
    }

    let removed = old_client::confirm_removal(forming)?;
    loop {
        let request = old_client::choose_history(forming, &removed)?;
        let Err(error) = node.begin_ceremony(request).await else { return Ok(true) };
        if error.code != ErrorCode::ValueRefused {
            return Err(error.into());
        }
        output::stderr_line(format!("\nProblem: {}", output::plain(&error.remedy)));
        // A refused history costs only its own step. Other obstacles can last, and the owner may restore the keys.
        if error.field != Some(InputField::OldHistory) && error.details.as_deref() != Some(EARLIER_HISTORY_MARK)
        {
            return Ok(false);
        }
    }
}

/// Whether a start can still be pending. The lobby lasts until the others have joined, and after a missed start the
/// organizer is no longer ready.
fn keeps_start(forming: &Forming) -> bool {
    forming.stage == FormingStage::Lobby && own(forming).is_some_and(|seat| seat.ready)
}

/// Cancels a change before its key ceremony ends. `confirmed`: the owner needs no question.
pub(crate) async fn cancel(node: &mut Client, confirmed: bool, json: bool) -> anyhow::Result<ExitCode> {
    if !confirmed && !agreed("Cancel the change? Type yes to continue:", "yes") {
        output::stderr_line("Nothing has changed.");
        return Ok(ExitCode::FAILURE);
    }
    let forming = node.forming(FormingRequest::default()).await?.forming;
    let forming = forming.filter(|forming| forming.change.is_some()).ok_or_else(no_change)?;
    let text = match forming.stage {
        FormingStage::Formed => {
            output::stderr_line(
                "All operators have their new key shares already. For the progress: hearth keys",
            );
            return Ok(ExitCode::FAILURE);
        }
        FormingStage::Ceremony => {
            "The key ceremony stops for all operators. To cancel the change too, repeat: hearth cluster cancel"
        }
        _ if forming.me == 1 => "The change is canceled, and its invitations are invalid.",
        _ => "You have left the change. To take part, you need another invitation.",
    };
    let reply = node.leave_forming(LeaveFormingRequest { confirmed: true }).await?;
    if json {
        print_json(&reply);
    } else {
        output::line(format!("{text}\nThe cluster continues with the old key shares."));
    }
    Ok(ExitCode::SUCCESS)
}

/// Command that follows this lobby again.
const fn continuation(forming: &Forming) -> &'static str {
    match (&forming.change, forming.me) {
        (Some(_), _) => "hearth cluster continue",
        (None, 1) => "hearth cluster create",
        (None, _) => "hearth cluster join",
    }
}

/// State without a key ceremony.
const fn unchanged(forming: &Forming) -> &'static str {
    if forming.change.is_some() {
        "The cluster continues with the old key shares."
    } else if forming.old_history.is_some() {
        old_client::NEVER_AGAIN
    } else {
        "No keys were created."
    }
}

fn no_change() -> UiError {
    UiError::because(ErrorCode::NotReady, "no cluster or change is being prepared")
}

fn own(forming: &Forming) -> Option<&FormingSeat> {
    forming.seats.iter().find(|seat| seat.number == forming.me)
}

/// Whether the organizer's node can start the ceremony.
fn may_begin(forming: &Forming) -> bool {
    forming.me == 1
        && forming
            .seats
            .iter()
            .filter(|seat| !seat.named)
            .all(|seat| seat.ready && seat.here && seat.checks.iter().all(|check| check.good))
}

fn name(seat: &FormingSeat) -> String {
    match output::plain(&seat.nickname) {
        unnamed if unnamed.is_empty() => match seat.operator {
            Some(number) => format!("operator {number}"),
            None => format!("seat {}", seat.number),
        },
        given => given,
    }
}

/// Names the operators that are missing. Empty if there are none.
fn waiting(forming: &Forming, wanted: fn(&FormingSeat) -> bool) -> String {
    let missing: Vec<String> =
        forming.seats.iter().filter(|seat| !seat.named && !wanted(seat)).map(name).collect();
    if missing.is_empty() { String::new() } else { format!("Waiting for {}", missing.join(", ")) }
}

/// Invitations for the organizer. The others only see who is missing.
fn inviting(forming: &Forming) -> Vec<String> {
    if forming.me != 1 {
        let missing = waiting(forming, |seat| seat.taken);
        return vec![if forming.connected { missing } else { "Connecting to the organizer".to_owned() }];
    }
    if !forming.reach.way.works() {
        // The node makes no invitation that cannot work.
        let mut lines = vec![reach::text(Some(&forming.reach))];
        if forming.reach.remedy.is_some() {
            lines.push("Do this in another terminal, and the invitations follow here.".to_owned());
        }
        if let Some(port) = reach::port_to_forward(forming) {
            lines.push(port);
            let cancel = if forming.change.is_some() { "hearth cluster cancel" } else { "hearth cluster cancel" };
            lines.push(format!("  Then run {cancel}, and start again with --address HOST:PORT."));
        }
        return lines;
    }
    let PlanText { facts, warnings } = plan_text(&forming.plan, &[]);
    let mut lines = Vec::from_iter(warnings.iter().map(|warning| format!("Warning: {warning}\n")));
    if forming.plan.shared.is_some() && forming.change.is_none() {
        lines.insert(0, format!("{facts}\n"));
    }
    lines.push("Send each operator their own invitation:".to_owned());
    if forming.change.is_some() {
        lines.push("Operators who stay also get theirs in Hearth: on Home, or with hearth cluster join.".to_owned());
    }
    let open = forming.seats.iter().filter(|seat| !seat.taken);
    lines.extend(open.map(|seat| match &seat.link {
        Some(link) => format!("\n{}\n{link}", name(seat)),
        None => format!("\n{}: waiting", name(seat)),
    }));
    lines
}

/// Part of a text that is not on the screen. A plan is not repeated if only the operators change that it waits for.
fn news<'a>(shown: &str, text: &'a str) -> &'a str {
    let above = |text: &str| text.rsplit_once('\n').map(|(above, _)| above.to_owned());
    match text.rsplit_once('\n') {
        Some((_, last)) if above(shown) == above(text) => last,
        _ => text,
    }
}

/// The complete state in one line, which a script can read while the command runs.
fn json_line(forming: &Forming) -> serde_json::Result<String> {
    serde_json::to_string(forming)
}

/// Next steps of a cluster with new keys.
fn steps_to_stake(forming: &Forming) -> &'static str {
    if lido_of(&forming.plan.withdrawal_address).is_some() {
        "Next: hearth backup create FILE, hearth backup test FILE\n\
         Make no deposit. One of you hands the deposit data to Lido. To see the file and Lido's page: hearth validator deposit"
    } else if forming.plan.shared.is_some() {
        "Next: hearth backup create FILE, hearth backup test FILE, hearth safe\n\
         Send no ETH before hearth safe asks for your payment."
    } else {
        "Next: hearth backup create FILE, hearth backup test FILE, hearth validator deposit"
    }
}

/// Says what to compare. An operator whose seat was assigned by its record may run Charon.
fn comparison(forming: &Forming) -> String {
    let has_named = forming.seats.iter().any(|seat| seat.named && seat.number != forming.me);
    match &forming.definition_hash {
        Some(hash) if has_named => format!(
            "Compare these words with all operators who run Hearth. Charon shows none. With its operators, compare the\n\
             definition_hash in their cluster-definition.json: {hash}"
        ),
        _ => "Compare these words with all operators.".to_owned(),
    }
}

fn text(forming: &Forming) -> String {
    let is_new = forming.change.as_ref().is_none_or(|change| change.is_newcomer);
    let mut lines = match forming.stage {
        FormingStage::Inviting => inviting(forming),
        FormingStage::Agreeing => {
            let words: Vec<&str> = forming.words.iter().map(String::as_str).collect();
            let compare = format!("\n{}\n\n{}", output::words(&words), comparison(forming));
            let announced = if is_new { format!("{}\n{TURN_OFF}", announcement()) } else { String::new() };
            let effect = forming.change.as_ref().map_or(&[][..], |change| &change.effect);
            let kind = if forming.change.is_some() { "Change of a cluster" } else { "New cluster" };
            let effect = format!("\n{kind}\n\n{}", plan_text(&forming.plan, effect));
            let destroy = match forming.change.as_ref().map_or(0, |change| change.shares_to_destroy) {
                0 => String::new(),
                count => {
                    format!("Afterwards, at least {count} of the operators must destroy their old key shares.")
                }
            };
            let for_charon = charon_seat::messages(forming).join("\n");
            vec![announced, effect, destroy, for_charon, compare, waiting(forming, |seat| seat.agreed)]
        }
        FormingStage::Lobby => {
            let failed = |seat: &FormingSeat| {
                let checks = seat.checks.iter().filter(|check| !check.good);
                checks
                    .map(|check| format!("Problem at {}: {}", name(seat), output::plain(&check.detail)))
                    .collect::<Vec<_>>()
            };
            forming.seats.iter().flat_map(failed).chain([waiting(forming, |seat| seat.ready)]).collect()
        }
        FormingStage::Ceremony if forming.change.is_none() => {
            vec!["Creating the keys. Keep this node running.".to_owned()]
        }
        FormingStage::Formed if !forming.plan.split.is_empty() => {
            old_client::next_steps(forming.old_history.as_ref())
        }
        FormingStage::Formed if forming.change.is_none() => vec![
            "\nThe cluster has its keys. Keep the node running.".to_owned(),
            steps_to_stake(forming).to_owned(),
        ],
        FormingStage::Ceremony => vec!["Creating the new key shares. The cluster continues.".to_owned()],
        FormingStage::Formed => vec![
            "\nAll operators have their new key shares. Keep the node running.".to_owned(),
            "The cluster changes to them within 15 minutes, and misses two or three attestations.".to_owned(),
            "Then make a new backup. The old ones do not contain the new key shares.".to_owned(),
            "For the progress: hearth keys".to_owned(),
        ],
        FormingStage::Defining | FormingStage::Refused => Vec::new(),
    };
    if is_new && forming.formed.as_ref().is_some_and(|formed| formed.restart_needed) {
        lines.push("Warning: your node starts this cluster only after a restart.".to_owned());
    }
    lines.extend(forming.trouble.as_ref().map(|trouble| format!("Problem: {}", output::plain(trouble))));
    lines.retain(|line| !line.is_empty());
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use hearth_api::forming::{AddressShare, ClusterChangeView, ClusterPlan, PlannedMember, PlannedStake};
    use hearth_api::reach::{ReachWay, Reachability};

    use super::*;

    /// Change with a free seat, as the operator with this seat sees it.
    fn inviting(me: u8, way: ReachWay) -> Forming {
        let seat = |number, nickname: &str, taken| FormingSeat {
            number,
            nickname: nickname.into(),
            taken,
            link: (!taken && me == 1 && way.works()).then(|| "hearth://join/2/abc".into()),
            ..FormingSeat::default()
        };
        Forming {
            stage: FormingStage::Inviting,
            record: None,
            signed: false,
            me,
            plan: ClusterPlan::default(),
            change: None,
            definition_hash: None,
            words: Vec::new(),
            seats: vec![seat(1, "Sam", true), seat(2, "Maya", true), seat(3, "", false)],
            connected: true,
            addresses: Vec::new(),
            reach: Reachability { way, found: "Friends cannot reach you.".into(), ..Reachability::default() },
            trouble: None,
            silent: Vec::new(),
            step: None,
            saving: None,
            formed: None,
            needs_keystores: false,
            keys_to_remove: None,
            old_history: None,
            folder: String::new(),
        }
    }

    #[test]
    fn ceremony_begins_without_an_operator_who_never_enters_the_lobby() {
        let organizer = FormingSeat { number: 1, ready: true, here: true, ..FormingSeat::default() };
        for named in [true, false] {
            let seats = vec![organizer.clone(), FormingSeat { number: 2, named, ..FormingSeat::default() }];
            assert_eq!(may_begin(&Forming { seats, ..inviting(1, ReachWay::Entered) }), named);
        }
    }

    #[test]
    fn organizer_learns_why_there_are_no_invitations() {
        let mut forming = inviting(1, ReachWay::None);
        forming.reach.remedy = Some("Use a relay.".into());
        let shown = text(&forming);
        assert!(shown.contains("cannot reach you") && shown.contains("What to do: Use a relay."), "{shown}");
        assert!(!shown.contains("Send each") && !shown.contains("port"), "{shown}");
        forming.addresses = ["203.0.113.7:4000", "192.168.1.2:3611"].map(str::to_owned).to_vec();
        let shown = text(&forming);
        assert!(shown.contains("TCP port 3611.") && shown.contains("--address HOST:PORT"), "{shown}");
        let shown = text(&inviting(1, ReachWay::Entered));
        assert!(shown.contains("\nseat 3\nhearth://join/2/abc") && !shown.contains("Maya"), "{shown}");
    }

    #[test]
    fn scripts_get_the_invitations_in_a_line_of_json() {
        let line = json_line(&inviting(1, ReachWay::Entered)).unwrap();
        assert!(!line.contains('\n'));
        let state: serde_json::Value = serde_json::from_str(&line).unwrap();
        assert_eq!(state["stage"], "inviting");
        assert_eq!(state["seats"][2]["link"], "hearth://join/2/abc");
    }

    #[test]
    fn new_operator_learns_what_the_others_see_before_it_agrees() {
        let change = |is_newcomer| ClusterChangeView {
            cluster: ClusterId::new([1; 32]),
            leaving: vec![4],
            effect: vec!["Operator 4 leaves.".into()],
            needs_contact: false,
            is_newcomer,
            shares_to_destroy: 2,
        };
        let shown = |is_newcomer| {
            let change = Some(change(is_newcomer));
            text(&Forming { stage: FormingStage::Agreeing, change, ..inviting(2, ReachWay::Entered) })
        };
        let announced = shown(true);
        assert!(announced.contains(&announcement()), "{announced}");
        assert!(announced.contains("Operator 4 leaves.") && shown(false).contains("Operator 4 leaves."));
        assert!(announced.contains("hearth config privacy --stop all"), "{announced}");
        assert!(!shown(false).contains("hearth config privacy"), "the others have decided: {}", shown(false));
    }

    #[test]
    fn invitation_to_a_new_cluster_shows_that_cluster_before_the_question() {
        let withdrawals = vec![AddressShare { address: "0xAb".into(), validators: 2 }];
        let name = "Family".into();
        let network = "mainnet".into();
        let fee_recipient = "0xCd".into();
        let usual = ClusterPlan { real_money: true, operators: 4, threshold: 3, ..ClusterPlan::default() };
        let plan = ClusterPlan { name, network, withdrawals, fee_recipient, ..usual };
        let shown = text(&Forming { stage: FormingStage::Agreeing, plan, ..inviting(2, ReachWay::Entered) });
        let expected = "\nNew cluster\n\n  cluster  Family\n  network  mainnet, with real money\n  \
            stake and rewards of 2 validators go to 0xAb\n  fees of blocks go to 0xCd\n\n\
            Any 3 of the 4 operators can sign, and can take the full key.\n";
        assert!(shown.starts_with(&announcement()) && shown.contains(expected), "{shown}");
    }

    #[test]
    fn terminal_warns_of_three_operators_before_the_invitations_and_before_the_words() {
        for (me, stage) in
            [(1, FormingStage::Inviting), (1, FormingStage::Agreeing), (2, FormingStage::Agreeing)]
        {
            let plan =
                ClusterPlan { threshold_warning: Some("One is enough.".into()), ..ClusterPlan::default() };
            let shown = text(&Forming { stage, plan, ..inviting(me, ReachWay::Entered) });
            assert!(shown.contains("Warning: One is enough."), "{shown}");
        }
    }

    #[test]
    fn split_does_not_end_with_the_advice_to_deposit() {
        let mut forming = Forming { stage: FormingStage::Formed, ..inviting(2, ReachWay::Entered) };
        assert!(text(&forming).contains("hearth validator deposit"));

        forming.plan.split = vec![hearth_types::ValidatorPubkey::new([1; 48])];
        let shown = text(&forming);
        assert!(shown.contains("Make no deposit") && !shown.contains("hearth validator deposit"), "{shown}");
    }

    #[test]
    fn plan_for_lido_ends_with_the_deposit_data_instead_of_a_payment() {
        let mut forming = Forming { stage: FormingStage::Formed, ..inviting(2, ReachWay::Entered) };
        assert!(!text(&forming).contains("Lido"));

        forming.plan.withdrawal_address = hearth_api::lido::LIDO[0].vault.into();
        let shown = text(&forming);
        assert!(shown.contains("Make no deposit") && shown.contains("deposit data to Lido"), "{shown}");
    }

    #[test]
    fn shared_stake_begins_with_its_risk_and_ends_without_a_deposit() {
        let mut forming = inviting(1, ReachWay::Entered);
        forming.plan.shared = Some(PlannedStake {
            risk: "They can take it.".into(),
            members: vec![PlannedMember { wallet: "0xA".into(), part: hearth_types::Gwei::new(7_500_000_000) }],
            own_wallet: Some("0xA".into()),
            ..PlannedStake::default()
        });
        for stage in [FormingStage::Inviting, FormingStage::Agreeing] {
            let shown = text(&Forming { stage, ..forming.clone() });
            assert!(shown.contains("They can take it.\n\n  member   0xA  7.5 ETH (you)\n"), "{shown}");
        }
        let shown = text(&Forming { stage: FormingStage::Formed, ..forming });
        assert!(shown.contains("hearth safe") && !shown.contains("hearth validator deposit"), "{shown}");
    }

    #[test]
    fn missed_start_needs_another_confirmation() {
        for (stage, ready, is_kept) in [
            (FormingStage::Lobby, true, true),
            (FormingStage::Lobby, false, false),
            (FormingStage::Agreeing, true, false),
        ] {
            let mut forming = Forming { stage, ..inviting(1, ReachWay::Entered) };
            forming.seats[0].ready = ready;
            assert_eq!(keeps_start(&forming), is_kept, "{stage:?}, {ready}");
        }
    }

    #[test]
    fn plan_is_printed_again_only_if_it_has_changed() {
        assert_eq!(news("3 of 4\nWaiting for Sam, Maya", "3 of 4\nWaiting for Sam"), "Waiting for Sam");
        assert_eq!(news("3 of 4\nWaiting for Sam", "2 of 4\nWaiting for Sam"), "2 of 4\nWaiting for Sam");
    }

    #[test]
    fn invited_operator_sees_who_is_missing_and_sends_no_invitation() {
        assert_eq!(text(&inviting(2, ReachWay::None)), "Waiting for seat 3");
        let unconnected = Forming { connected: false, ..inviting(2, ReachWay::None) };
        assert_eq!(text(&unconnected), "Connecting to the organizer");
    }
}
