//! A shared stake's whole life in a practice run, from the plan to the last payout.
//!
//! It takes too long for CI, so it runs before a release as a part of `cargo xtask real`.

use serde_json::json;

use super::CONFIRM;
use crate::app::{NO_APP, Setup, button, is_at};
use crate::person::Person;

/// The variable that enables this test.
const ENABLED_BY: &str = "HEARTH_WINDOW_SHARED_STAKE";

/// Script that collects the text of every error in `shownErrors`, however briefly it's shown. The
/// app reports a rejected transaction in one of these.
const COLLECT_ERRORS: &str = "
    window.shownErrors = new Set();
    new MutationObserver(() => {
        for (const error of document.querySelectorAll('section.error'))
            shownErrors.add(error.textContent);
    }).observe(document.body, { subtree: true, childList: true, characterData: true });";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_gets_their_stake_back_without_a_false_alarm() {
    if std::env::var_os(ENABLED_BY).is_none() {
        return hearth_testkit::skip(format!("it takes minutes, and {ENABLED_BY} is not set"));
    }
    let Some(app) = std::env::var_os("HEARTH_APP") else { return hearth_testkit::missing(NO_APP) };

    let person = Person::new(Setup::empty(app.into()).await, "shared").await;
    person.click(&button("Try it")).await;
    person.give_name().await;
    person.plan_shared_stake().await;
    person.invite().await;
    person.make_keys().await;
    person.back_up().await;
    person.finish("backup-tested", "Continue").await;

    person.ask(COLLECT_ERRORS).await;
    person.fund_the_safe().await;
    person.deposit_from_the_safe(1).await;
    person.deposit_from_the_safe(31).await;
    person.app.wait_for_text("completed your first duty together").await;
    person.finish("first-duty", "Open the cluster").await;
    is_at(&person.app.client, "Sunday hearth").await;

    // Before the exit, the Safe only holds a few seconds' worth of rewards.
    person.finish("home", "Things to try").await;
    person.finish("things-to-try", "Pay out").await;
    person.pay_out("0.0000").await;
    person.app.wait_for("//main//summary[contains(., 'Payout')]").await;

    person.sign_the_exit().await;
    person.finish("exited", "Open the Stake page").await;
    person.app.wait_for_text("Pay out the stake.").await;
    person.pay_out("32 ETH").await;

    is_at(&person.app.client, "The stake is back").await;
    person.record("stake-is-back").await;
    assert_eq!(person.app.texts("main .moment .figure", 1).await, ["8 ETH"]);
    person.assert_no_error_was_shown().await;
}

impl Person {
    /// Plans a stake to which each of four members contributes 8 ETH.
    async fn plan_shared_stake(&self) {
        self.app.fill("Cluster name", "Sunday hearth").await;
        self.finish("plan", "Next").await;
        self.click("//label[contains(., 'All of us, shared')]").await;
        self.click(&button("Use the practice wallets")).await;
        self.finish("members", "Next").await;
        self.finish("risks", "Save the plan").await;
    }

    /// The practice friends verify their wallets on their own, and pay once this member has paid.
    async fn fund_the_safe(&self) {
        self.confirm_in_wallet("verify", "Verify my wallet", "Verify your wallet").await;
        self.confirm_in_wallet("create", "Create the Safe", "Create the Safe").await;
        self.confirm_in_wallet("pay", "Pay my contribution", "Pay 8 ETH into the Safe").await;
    }

    async fn deposit_from_the_safe(&self, eth: u8) {
        let title = format!("Approve a deposit of {eth} ETH");
        self.confirm_in_wallet("approve-deposit", "Propose the deposit", &title).await;
        self.confirm_in_wallet("send-deposit", "Review and send", "Send the approved deposit")
            .await;
    }

    /// Pays out the Safe's balance, whose text must start with `amount`.
    async fn pay_out(&self, amount: &str) {
        let title = format!("Approve a payout of {amount}");
        self.confirm_in_wallet("approve-payout", "Propose a payout", &title).await;
        self.confirm_in_wallet("send-payout", "Review and send", "Send the approved transfer")
            .await;
    }

    /// The practice friends sign the exit once this member has signed it.
    async fn sign_the_exit(&self) {
        self.finish("paid-out", "Things to try").await;
        self.click(&format!("//dialog{}", button("Exit"))).await;
        self.click("//main//input[@type='checkbox' and not(@disabled)]").await;
        self.finish("exit", "Exit…").await;

        let label = self.app.texts("dialog label", 1).await.concat();
        let phrase = label.split(['“', '”']).nth(1).expect("the label quotes the phrase");
        self.app.fill(&label, phrase).await;
        self.finish("confirm-exit", "Sign the exit").await;
        self.wait_for_dialog_to_close().await;
    }

    /// Clicks a button, checks how its dialog's title starts, and confirms in the practice wallet.
    async fn confirm_in_wallet(&self, step: &str, name: &str, title: &str) {
        self.finish(step, name).await;
        self.wait_unless_error(&format!("//dialog{}", button(CONFIRM))).await;
        let shown = self.app.texts("dialog header h2", 1).await.concat();
        assert!(shown.starts_with(title), "expected {title:?}, but the dialog is {shown:?}");

        // The buttons come after the warnings, so a long dialog has to be scrolled.
        self.ask("document.querySelector('dialog .buttons').scrollIntoView(false)").await;
        self.finish(&format!("{step}-dialog"), CONFIRM).await;
        self.wait_for_dialog_to_close().await;
    }

    async fn wait_for_dialog_to_close(&self) {
        self.wait_unless_error("//body[not(.//dialog)]").await;
    }

    /// Waits for an element. If an error appears instead, this fails without waiting any longer.
    async fn wait_unless_error(&self, path: &str) {
        self.app.wait_for(&format!("{path} | //section[contains(@class, 'error')]")).await;
        self.assert_no_error_was_shown().await;
    }

    async fn assert_no_error_was_shown(&self) {
        assert_eq!(self.ask("return [...shownErrors]").await, json!([]));
    }
}
