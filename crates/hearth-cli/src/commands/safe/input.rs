//! Parses what the user enters for `hearth safe`: members, proposals, amounts and imported texts.

use std::io::{IsTerminal as _, Read as _};

use anyhow::{Context as _, bail, ensure};
use hearth_api::shared_stake::{SharedMember, SharedProposal, SharedStakeView};
use hearth_home::resolve_path;
use hearth_types::typed::bare;
use hearth_types::{MemberIndex, Root, Wei};

use super::text::{name, short_hash};
use crate::output;

/// The size limit for an imported text. It leaves room for a proposal that's pasted along with the
/// chat messages around it.
const MAX_TEXT_BYTES: u64 = 64 * 1024;
const SIGNATURE_DIGITS: usize = 130;

/// A `MEMBER=ETH` value: an amount, and the member that it belongs to.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct Assignment {
    pub(super) member: String,
    pub(super) wei: Wei,
}

pub(super) fn assignment(text: &str) -> anyhow::Result<Assignment> {
    let (member, amount) =
        text.rsplit_once('=').context("enter a member and an amount, such as Maya=8")?;
    let wei = ether(amount)?;
    Ok(Assignment { member: member.to_owned(), wei })
}

pub(super) fn ether(text: &str) -> anyhow::Result<Wei> {
    Wei::parse_eth(text).context("enter an amount in ETH, such as 8 or 1.5")
}

/// Normalizes pasted hex: lowercase, without `0x` or whitespace.
fn digits(text: &str) -> String {
    String::from_iter(bare(text).split_whitespace())
        .to_lowercase()
        .trim_start_matches("0x")
        .to_owned()
}

pub(super) fn hash(text: &str) -> anyhow::Result<Root> {
    format!("0x{}", digits(text)).parse().ok().context("enter the full hash: 0x and 64 hex digits")
}

pub(super) fn signature(text: &str) -> anyhow::Result<String> {
    let digits = digits(text);
    ensure!(
        digits.len() == SIGNATURE_DIGITS && digits.bytes().all(|digit| digit.is_ascii_hexdigit()),
        "enter the full signature: 0x and {SIGNATURE_DIGITS} hex digits"
    );
    Ok(format!("0x{digits}"))
}

/// Finds a member by name or wallet address, and returns their position in the plan.
///
/// Members choose their own names, so input that starts with `0x` is only compared with addresses.
pub(super) fn position(shared: &SharedStakeView, typed: &str) -> anyhow::Result<MemberIndex> {
    let wanted = bare(typed).to_lowercase();
    let fits = |member: &&SharedMember| {
        let known =
            if wanted.starts_with("0x") { Some(&member.wallet) } else { member.name.as_ref() };
        known.is_some_and(|known| known.to_lowercase() == wanted)
    };
    let fitting = Vec::from_iter(shared.members.iter().filter(fits));

    let all = String::from_iter(
        shared.members.iter().map(|it| format!("\n  {}  {}", it.wallet, name(it))),
    );
    match fitting.as_slice() {
        [only] => Ok(only.position),
        [] => bail!("{typed} isn't a member. Enter a name or a full wallet address:{all}"),
        _ => bail!("several members are named {typed}. Enter the full wallet address:{all}"),
    }
}

/// Finds the open proposal whose hash starts with `hash`, or the only open one if no hash is given.
/// Fails unless exactly one matches.
pub(super) fn proposal<'a>(
    shared: &'a SharedStakeView,
    hash: Option<&str>,
) -> anyhow::Result<&'a SharedProposal> {
    ensure!(
        !shared.proposals.is_empty(),
        "this node has no open proposals. If a member has sent you one as text, use: hearth safe import"
    );

    let wanted = hash.map(digits);
    let fits = |proposal: &&SharedProposal| {
        wanted
            .as_ref()
            .is_none_or(|it| !it.is_empty() && digits(&proposal.hash.to_string()).starts_with(it))
    };
    if let [only] = Vec::from_iter(shared.proposals.iter().filter(fits)).as_slice() {
        return Ok(only);
    }

    let all = shared.proposals.iter().map(|it| format!("\n  {}  {}", short_hash(it), it.title));
    bail!("enter the hash of one of these open proposals:{}", String::from_iter(all))
}

/// Reads the text to import from a file, from the arguments themselves, or from standard input. The
/// node then finds the exported entry in it.
pub(super) fn text(source: &[String]) -> anyhow::Result<String> {
    let typed = source.join(" ");
    if matches!(typed.as_str(), "" | "-") {
        return standard_input();
    }

    let file = resolve_path(&typed);
    // An exported entry starts with a tag of the form `hearth-…:`.
    let has_mark =
        typed.to_lowercase().split_once("hearth-").is_some_and(|(_, rest)| rest.contains(':'));
    if has_mark && !file.exists() {
        return Ok(typed);
    }

    Ok(hearth_files::read_text(&file, MAX_TEXT_BYTES)
        .with_context(|| format!("cannot read the file {typed}"))?
        .to_string())
}

fn standard_input() -> anyhow::Result<String> {
    if std::io::stdin().is_terminal() {
        let end = if cfg!(windows) { "Ctrl-Z and Enter" } else { "Ctrl-D" };
        output::stderr_line(format!("Paste the text, and then press Enter followed by {end}."));
    }

    let mut bytes = Vec::new();
    let mut input = std::io::stdin().take(MAX_TEXT_BYTES);
    input.read_to_end(&mut bytes)?;
    ensure!(input.limit() > 0, "the text is too long. Paste only the other member's message");
    Ok(hearth_files::decode(&bytes)?.into_owned())
}
