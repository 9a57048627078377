//! One person gets from the first start of the app to an attestation, in a window of the default
//! size.

mod shared_stake;

use std::path::Path;

use crate::app::{NO_APP, Setup, button, is_at, shows};
use crate::person::Person;
use crate::session::eventually;

const PASSPHRASE: &str = "amber lantern quilt meadow";
const CONFIRM: &str = "Confirm in the practice wallet";

impl Person {
    async fn read_the_glossary(&self) {
        self.ask("location.hash = '#/glossary'").await;
        self.scroll_to("(//main//dt)[last()]").await;
        self.ask("history.back()").await;
    }

    async fn give_name(&self) {
        self.app.fill("Your name", "Sam").await;
        self.finish_by_key("name", "Next").await;
    }

    async fn give_two_seats_to_professionals(&self) {
        self.click("//a[contains(., 'add professionals')]").await;
        for seat in [3, 4] {
            self.click(&format!(
                "//fieldset[legend='Seat {seat}']/label[contains(., 'Professional')]"
            ))
            .await;
        }
        self.finish("seats", "Use these seats").await;
    }

    async fn plan(&self, last_button: &str) {
        self.app.fill("Cluster name", "Sunday hearth").await;
        self.finish("plan", "Next").await;
        self.click(&button("Use the practice wallet")).await;
        self.finish("address", "Next").await;
        self.finish("risks", last_button).await;
    }

    async fn invite(&self) {
        self.finish("invite", "Send to the practice operators").await;
        let own_words = self.app.words().await.join(" ");
        assert_eq!(self.app.texts("[aria-label='Practice run'] q", 1).await, [own_words]);
        self.finish("words", "They match").await;
    }

    async fn make_keys(&self) {
        self.finish("ready", "Start the key ceremony").await;
        self.app
            .wait_for("//h1[. != 'Waiting room'] | //main//*[@role='alert' and normalize-space()]")
            .await;
        self.record("ceremony").await;
        self.app.create_keys().await;
        self.finish("keys", "Continue").await;
    }

    async fn make_keys_with_professionals(&self) {
        self.finish("directory", "Load operator names").await;
        self.finish("suggest", "Suggest operators").await;
        self.finish("chosen", "Use these professionals").await;
        self.finish("confirm", "Confirm and create the key").await;
        self.finish("proofs", "Save and test").await;
    }

    async fn back_up(&self) {
        self.click(&button("Use my own passphrase")).await;
        self.app.fill("Passphrase", PASSPHRASE).await;
        self.app.fill("Repeat the passphrase", PASSPHRASE).await;
        self.finish_by_key("backup", "Save and test").await;
    }

    /// Sends a transaction whose sheet has this text. Nothing on its way alarms the person.
    async fn send(&self, step: &str, name: &str, on_sheet: &str) {
        self.finish(step, name).await;
        self.app.wait_for(&format!("//dialog[contains(., '{on_sheet}')]{}", button(CONFIRM))).await;
        self.reads_no_alarm().await;
        self.finish("sheet", CONFIRM).await;
        self.app.wait_for("//body[not(.//dialog)]").await;
        self.reads_no_alarm().await;
        self.record("sent").await;
    }

    async fn reads_no_alarm(&self) {
        let text = self.app.texts("body", 1).await.concat();
        assert!(!text.contains("copies of its key shares") && !text.contains("failed"), "{text}");
    }

    async fn deposit(&self, eth: u8) {
        self.send("deposit", "Deposit with your wallet", &format!("Deposit {eth} ETH")).await;
    }

    async fn go_home_after_the_first_duty(&self) {
        self.app
            .wait_for("//h1[. = 'The stake has been deposited' or contains(., 'first duty')]")
            .await;
        self.record("deposited").await;
        self.app.wait_for_text("completed your first duty together").await;
        self.finish("first-duty", "Open the cluster").await;
        is_at(&self.app.client, "Sunday hearth").await;
        self.app.texts("main [data-seat] .name", 4).await;
        self.app.wait_for("//main[contains(., '32 ETH')]").await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_person_rehearses_from_the_first_start_to_an_attestation() {
    let Some(app) = std::env::var_os("HEARTH_APP") else { return hearth_testkit::missing(NO_APP) };
    let person = Person::new(Setup::empty(app.into()).await, "friends").await;
    person.read_the_glossary().await;
    person.finish("first-page", "Try it").await;
    person.give_name().await;
    person.plan("Save the plan").await;
    person.invite().await;
    person.make_keys().await;
    person.back_up().await;
    person.finish("backup-tested", "Continue").await;
    person.deposit(1).await;
    person.deposit(31).await;
    person.go_home_after_the_first_duty().await;
    person.finish("home", "Things to try").await;
    person.finish("things-to-try", "Stop Maya").await;
    let app = &person.app;
    shows(&app.client, "3 of 4 operators online").await;

    // Title, tray and notifications have the mark, and the real node keeps the first place.
    let desktop = app.setup.desktop();
    assert!(desktop.has_window("Practice run - Hearth"));
    assert_eq!(desktop.tooltip().await.as_deref(), Some("Hearth: No cluster yet."));
    let has_line = async || {
        desktop.menu().await.into_iter().find(|line| line.starts_with("Practice run: 3 of 4"))
    };
    eventually("the practice in the tray", has_line).await;
    let first_duty = "Practice run: Sunday hearth: first duty completed".to_owned();
    eventually(&first_duty, async || desktop.notes().contains(&first_duty).then_some(())).await;

    // A page of the real node opens only after the practice, of which nothing remains.
    desktop.choose("Settings").await;
    app.press("Leave and delete").await;
    is_at(&app.client, "General").await;
    shows(&app.client, "No cluster yet.").await;
    assert!(desktop.has_window("Hearth"));
    assert!(!Path::new(&app.setup.node).join("clusters").exists());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn owner_rehearses_with_a_friend_and_two_professionals() {
    let Some(app) = std::env::var_os("HEARTH_APP") else { return hearth_testkit::missing(NO_APP) };
    let person = Person::new(Setup::empty(app.into()).await, "professionals").await;
    person.click(&button("Try it")).await;
    person.give_name().await;
    person.give_two_seats_to_professionals().await;
    person.plan("Save the plan").await;
    person.back_up().await;
    person.invite().await;
    person.send("operator", "Register the operator", "Register").await;
    person.send("allow", "Allow the wallet", "Let your wallet use your operator").await;
    person.make_keys_with_professionals().await;
    person.send("register", "Register with your wallet", "Register").await;
    person.deposit(32).await;
    person.go_home_after_the_first_duty().await;
    person.app.wait_for_text("Fees paid for 179 days").await;
    person.finish("home", "Things to try").await;

    // Only members of the committee can be stopped.
    person.app.wait_for(&format!("//dialog[count(.{}) = 3]", button("Stop "))).await;
    person.record("things-to-try").await;
}
