//! `hearth keys split-xmss`: hands validators' new keys to the cluster for Izar, or renews their
//! splits. The owner names the keystores. Without them, the command shows what another operator has
//! to compare and accept.

pub(super) mod text;

use std::collections::BTreeSet;
use std::io::IsTerminal as _;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::{Arc, Once};
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use clap::Args;
use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::stake::StakeRequest;
use hearth_api::xmss_splits::{LifetimeChoice, SplitAction, SplitsView};
use hearth_types::typed::items;
use hearth_types::{ClusterId, Root};
use hearth_xmss_owner::{ClientSurvey, Handover, OnProgress, Progress, Stage, read_splits};
use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};
use tokio::time::{Instant, sleep};

use self::text::SplitTexts;
use crate::commands::internal::signer::signer_program;
use crate::given::path;
use crate::installation::dealer_folder;
use crate::prompt::ask_to_confirm;
use crate::secret::secret;
use crate::words::now_ms;
use crate::{invocation, output};

/// How long the other nodes get to send their encryption keys or an offer.
const PEER_TIMEOUT: Duration = Duration::from_mins(1);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Args)]
#[command(group = clap::ArgGroup::new("step").args(["keystores", "start", "accept", "decline", "cancel"]))]
pub(crate) struct Arguments {
    /// The new keys' keystores, or a directory with them. Their caches and signing protection files
    /// must be next to them.
    #[arg(value_name = "KEYSTORES", value_parser = path())]
    keystores: Vec<PathBuf>,
    /// Comma-separated indices or public keys. Default: every validator whose keystore is there
    #[arg(long, value_name = "VALIDATORS", requires = "keystores")]
    validators: Vec<String>,
    /// Read the keystore password from a text file instead of prompting for it.
    #[arg(long, value_name = "FILE", value_parser = path(), requires = "keystores")]
    password_file: Option<PathBuf>,
    /// Confirm that no validator client on any computer has these keys or their mnemonic.
    #[arg(long, requires = "keystores")]
    no_other_client: bool,
    /// Only have the operators' nodes create their encryption keys, and print the code.
    #[arg(long)]
    start: bool,
    /// The code that the other operators see, in quotes.
    #[arg(long, value_name = "WORDS", requires = "keystores")]
    code: Option<String>,
    /// Accept the owner's offer with these words, in quotes.
    #[arg(long, value_name = "WORDS")]
    accept: Option<String>,
    /// Wait until the splits are ready, even without a terminal.
    #[arg(long)]
    wait: bool,
    /// Decline the offers that are waiting for you.
    #[arg(long)]
    decline: bool,
    /// Withdraw your offer, and delete any unfinished splits on this computer.
    #[arg(long)]
    cancel: bool,
    /// The first epoch of the splits.
    #[arg(long, value_name = "EPOCH", requires = "keystores")]
    first_epoch: Option<u64>,
    /// How many epochs the splits last.
    #[arg(long, value_name = "NUMBER", requires = "keystores")]
    epochs: Option<u32>,
    /// How many slots share one leaf for each duty other than attesting.
    #[arg(long, value_name = "SLOTS", requires = "keystores")]
    period: Option<u32>,
}

pub(super) async fn run(
    arguments: &Arguments,
    node: &mut Client,
    cluster: Option<ClusterId>,
) -> anyhow::Result<ExitCode> {
    let view = node.status(StatusRequest {}).await?;
    let cluster = view.cluster(cluster)?.context("your node has no running cluster")?;
    let mut validators = Vec::new();
    for validator in items(&arguments.validators) {
        validators.push(node.stake(StakeRequest { validator }).await?.pubkey);
    }

    let Arguments { first_epoch, epochs, period, .. } = *arguments;
    let handover = Handover {
        cluster: cluster.id,
        keystores: arguments.keystores.clone(),
        validators,
        lifetime: LifetimeChoice { first_epoch, epochs, period },
        work: dealer_folder(),
        program: Some(signer_program()),
    };
    let mut session =
        Session { node, handover, texts: SplitTexts::new(cluster), printed: BTreeSet::new() };
    session.run(arguments).await?;

    if invocation::wants_json() {
        output::print_json(&session.splits().await?);
    }
    Ok(ExitCode::SUCCESS)
}

struct Session<'a> {
    node: &'a mut Client,
    handover: Handover,
    texts: SplitTexts,
    /// The paragraphs of the state that are already on the screen.
    printed: BTreeSet<String>,
}

impl Session<'_> {
    async fn run(&mut self, arguments: &Arguments) -> anyhow::Result<()> {
        if arguments.cancel {
            self.handover.cancel(self.node).await?;
            say("Canceled. Splits that operators have already accepted stay on their nodes.");
            return Ok(());
        }
        if arguments.decline {
            return self.decline().await;
        }
        if arguments.start {
            return self.start().await.map(drop);
        }

        let was_interrupted =
            self.handover.resume(self.node, &progress_bar(&self.handover)).await?;
        if let Some(words) = &arguments.accept {
            self.accept(&split_words(words)).await?;
        } else if was_interrupted {
            say(format!("Finished the interrupted upload.\n{}", text::STORE_OFFLINE));
        } else if !arguments.keystores.is_empty() {
            self.split(arguments).await?;
        } else if let splits = self.splits().await?
            && splits.offers.is_empty()
            && self.texts.state(&splits, now_ms()).is_empty()
        {
            say(text::NO_SPLITS);
            if !invocation::wants_json() {
                say(text::cost(&self.handover.plan(self.node).await?));
            }
            return Ok(());
        }
        self.follow(arguments.wait).await
    }

    /// The owner's steps.
    async fn split(&mut self, arguments: &Arguments) -> anyhow::Result<()> {
        let plan = self.handover.plan(self.node).await?;
        if !plan.splits.is_empty() {
            say(text::cost(&plan));
        }

        let inspection = self.handover.inspect(&plan, &ClientSurvey::of_this_computer())?;
        say(text::found(&inspection, &self.splits().await?));
        output::warnings(&Vec::from_iter(inspection.unclear.iter().map(|it| output::plain(it))));
        if !arguments.no_other_client {
            confirm(text::NO_OTHER_CLIENT, "confirm", "--no-other-client")?;
        }

        let shown = self.start().await?;
        let code = if let Some(words) = &arguments.code {
            split_words(words)
        } else {
            confirm(text::COMPARE_CODE, "match", "--code WORDS")?;
            shown
        };

        let password =
            secret(arguments.password_file.as_deref(), "Keystore password", "--password-file")?;
        // Comparing the code takes a while, and a client may have started since the first check.
        let inspection = self.handover.inspect(&plan, &ClientSurvey::of_this_computer())?;
        let on_progress = progress_bar(&self.handover);
        self.handover.split(self.node, &inspection, &code, &password, &on_progress).await?;
        drop(on_progress);

        say(format!("\n{}", text::STORE_OFFLINE));
        Ok(())
    }

    /// Has every operator's node create an encryption key. Prints their code, and returns it.
    async fn start(&mut self) -> anyhow::Result<Vec<String>> {
        self.handover.change(self.node, SplitAction::Start).await?;
        let Some(code) = self.wait_for(|splits| splits.keys?.code).await? else {
            let missing = self.splits().await?.keys.map(|keys| keys.missing).unwrap_or_default();
            bail!(
                "there's no encryption key from {}. Every operator must be online with this version of \
                 Hearth. Then run the command again.",
                self.texts.names(missing)
            );
        };

        let paragraph = text::code(&code.words);
        say(&paragraph);
        self.printed.insert(paragraph);
        Ok(code.words)
    }

    async fn accept(&mut self, words: &[String]) -> anyhow::Result<()> {
        let find = |splits: SplitsView| splits.offers.into_iter().find(|it| it.code.words == words);
        let offer = self.wait_for(find).await?.context(
            "no offer has these words. Check that the owner's node is online, and compare the words \
             with: hearth keys split-xmss",
        )?;
        self.accept_offer(offer.code.hash).await
    }

    async fn accept_offer(&mut self, offer: Root) -> anyhow::Result<()> {
        self.handover.change(self.node, SplitAction::Accept { offer }).await?;
        say("Accepted. Your node now downloads the tables.");
        // The status follows a moment later.
        let is_gone =
            |splits: SplitsView| splits.offers.iter().all(|it| it.is_own || it.code.hash != offer);
        self.wait_for(|splits| is_gone(splits).then_some(())).await.map(drop)
    }

    async fn decline(&mut self) -> anyhow::Result<()> {
        let mut offers = self.splits().await?.offers;
        offers.retain(|offer| !offer.is_own);
        ensure!(!offers.is_empty(), "no offer is waiting for you");

        for offer in offers {
            self.handover
                .change(self.node, SplitAction::Decline { offer: offer.code.hash })
                .await?;
            say(format!("Declined the offer from {}.", self.texts.names([offer.from])));
        }
        Ok(())
    }

    /// Prints the state. In a terminal or with `waits`, it then prints each change until the splits
    /// are ready.
    async fn follow(&mut self, waits: bool) -> anyhow::Result<()> {
        let is_interactive = std::io::stdin().is_terminal() && !invocation::wants_json();
        let mut has_waited = false;
        loop {
            let mut splits = self.splits().await?;
            if has_waited && is_in_progress(&splits) {
                // Trials repeat in every slot until the splits are ready.
                splits.last_trial = None;
            }

            let mut paragraphs = self.texts.state(&splits, now_ms());
            paragraphs.extend(self.own_offer(&splits));
            let has_other_offer = splits.offers.iter().any(|offer| !offer.is_own);
            // With several offers, it wouldn't be clear whose words the user has compared.
            let asks = is_interactive && has_other_offer && splits.offers.len() == 1;
            if has_other_offer && !asks {
                paragraphs.push(text::ACCEPT_BY_WORDS.to_owned());
            }
            for paragraph in paragraphs {
                if self.printed.insert(paragraph.clone()) {
                    say(paragraph);
                }
            }

            if asks && let Some(offer) = splits.offers.first() {
                if confirm(text::COMPARE_OFFER, "match", "--accept WORDS").is_err() {
                    say(text::NOT_ACCEPTED);
                    bail!("not confirmed");
                }
                self.accept_offer(offer.code.hash).await?;
                continue;
            }
            if has_other_offer {
                return Ok(());
            }

            if !is_in_progress(&splits) || !(is_interactive || waits) {
                let is_ready = splits.splits.iter().any(|split| split.signing.is_ready);
                if has_waited && is_ready {
                    say(
                        "\nNext, make a new backup, which includes your share: hearth backup create FILE",
                    );
                } else if !is_in_progress(&splits) && !invocation::wants_json() {
                    say(text::HOW_TO_RENEW);
                }
                return Ok(());
            }
            if !has_waited {
                output::stderr_line(
                    "\nWaiting for the other operators. You can press Ctrl-C, and your node will carry on.",
                );
                has_waited = true;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    fn own_offer(&self, splits: &SplitsView) -> Option<String> {
        let offer = splits.offers.iter().find(|offer| offer.is_own)?;
        let words = self.handover.offered_words().filter(|words| *words == offer.code.words);
        Some(words.map_or_else(|| text::OTHER_OFFER.to_owned(), |words| text::own_offer(&words)))
    }

    /// Returns `None` if the other nodes take too long.
    async fn wait_for<T>(
        &mut self,
        find: impl Fn(SplitsView) -> Option<T>,
    ) -> anyhow::Result<Option<T>> {
        let deadline = Instant::now() + PEER_TIMEOUT;
        loop {
            let found = find(self.splits().await?);
            if found.is_some() || Instant::now() > deadline {
                return Ok(found);
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn splits(&mut self) -> anyhow::Result<SplitsView> {
        Ok(read_splits(self.node, self.handover.cluster).await?)
    }
}

fn is_in_progress(splits: &SplitsView) -> bool {
    let has_started = splits.keys.as_ref().is_some_and(|keys| !keys.started_by.is_empty());
    has_started || !splits.offers.is_empty() || splits.splits.iter().any(|it| !it.signing.is_ready)
}

/// With `--json`, standard output only has the final state.
fn say(text: impl AsRef<str>) {
    if invocation::wants_json() { output::stderr_line(text) } else { output::line(text) }
}

/// `option` answers the question without a terminal.
fn confirm(question: &str, word: &str, option: &str) -> anyhow::Result<()> {
    ensure!(std::io::stdin().is_terminal(), "{question}\nWithout a terminal, add {option}");
    ensure!(
        ask_to_confirm(&format!("\n{question} Type {word} to continue:"), word),
        "not confirmed"
    );
    Ok(())
}

/// Reads words as people paste them, with any case, numbering and punctuation.
fn split_words(typed: &str) -> Vec<String> {
    let words = typed.split(|c: char| !c.is_alphabetic()).filter(|word| !word.is_empty());
    words.map(str::to_lowercase).collect()
}

/// The bar disappears when the callback is dropped. The offer's words appear above it when the upload
/// begins, because the other operators are then asked for them.
fn progress_bar(handover: &Handover) -> OnProgress {
    let handover = handover.clone();
    let words_shown = Once::new();
    let style =
        ProgressStyle::with_template("{msg} {wide_bar} {pos}%").expect("a constant template");
    let bar = ProgressBar::new(100).with_style(style).with_finish(ProgressFinish::AndClear);
    Arc::new(move |Progress { stage, validator, percent }| {
        if stage == Stage::Uploading {
            words_shown.call_once(|| {
                if let Some(words) = handover.offered_words() {
                    bar.suspend(|| say(text::own_offer(&words)));
                }
            });
        }

        let step = match stage {
            Stage::Splitting => "splitting the key (Ctrl-C cancels)",
            Stage::Uploading => "giving the table to your node",
            Stage::Checking => "your node is checking the table",
        };
        bar.set_message(format!("Validator {validator}: {step}"));
        bar.set_position(percent);
    })
}
