//! Reviews a choice of operators: what they cost, and what could make several of them fail or
//! collude.
//!
//! Accounts and fees come from the chain. Names and "parts" (an operator's clients, provider and
//! country) come from the operator directory or from the owner, and can't be verified.

use std::collections::BTreeMap;

use hearth_api::diversity::{Dependency, DependencySource, KnownDependency};
use hearth_api::ssv::{SsvOperator, SsvOperators, YearlyPrice};
use hearth_api::ssv_directory::SsvKnownPart;
use hearth_api::view::{OperatorState, OperatorStatus};
use hearth_runtime::sentence;
use hearth_ssv::contract::{Contracts, short_ether, yearly};
use hearth_ssv::{OperatorId, OperatorSet};
use hearth_ssv_registry::Progress;
use hearth_status::{diversity_of_seats, typed_parts};
use hearth_text::{listed, text};
use hearth_types::typed::checksum_address;
use hearth_types::{GWEI_PER_ETH, Wei};

use super::chain::{Chain, ChainError, ChainSource, block_on_chain_query};
use super::choice::choice_warnings;
use super::report::OperatorReport;
use crate::directory::{Directory, DirectoryFile, Entry, Seat};

/// The total stake on the beacon chain that the estimated rewards assume, in millions of ETH.
const ASSUMED_MILLIONS: u128 = 36;
const EPOCHS_A_YEAR: u128 = 225 * 365;
/// Source: consensus-specs, altair/beacon-chain.md, `get_base_reward_per_increment`.
const BASE_REWARD_GWEI: u128 =
    64 * GWEI_PER_ETH as u128 / (ASSUMED_MILLIONS * 1_000_000 * GWEI_PER_ETH as u128).isqrt();
/// The yearly rewards for 32 ETH, without transaction fees from blocks.
const YEARLY_REWARDS_WEI: u128 = 32 * BASE_REWARD_GWEI * EPOCHS_A_YEAR * Wei::GWEI.get();

/// Reviews the operators in `wanted`, or lists those with the most validators if it's empty.
pub fn review_operators(
    wanted: &[OperatorId],
    known: &[SsvKnownPart],
    source: ChainSource<'_>,
    progress: Progress<'_>,
) -> Result<SsvOperators, ChainError> {
    block_on_chain_query(async {
        let chain = Chain::open(source, progress).await?;
        let directory = DirectoryFile::new(source.installation, chain.network.chain_id).read();
        chain.review(wanted, &[], Claims { directory: &directory, known }).await
    })
}

/// Statements about operators that the chain cannot confirm.
#[derive(Clone, Copy)]
pub(super) struct Claims<'a> {
    pub(super) directory: &'a Directory,
    /// Parts that the owner knows. They take precedence over the directory's.
    pub(super) known: &'a [SsvKnownPart],
}

impl Claims<'_> {
    /// The operator's directory entry. An entry whose account differs from the chain's is ignored,
    /// because it describes another operator.
    fn entry(&self, report: &OperatorReport) -> Option<&Entry> {
        self.directory.get(report.operator).filter(|entry| entry.account == report.facts.owner)
    }

    /// Combines the directory's entry and the owner's knowledge about one operator.
    pub(super) fn seat(&self, report: &OperatorReport) -> Seat {
        let mut seat = Seat::for_account(report.facts.owner, self.entry(report));
        let known = self.known.iter().filter(|part| part.operator == report.operator.get());
        seat.parts.extend(known.map(|part| (part.on, typed_parts(part.on, &part.value))));
        seat
    }

    fn operator(&self, report: &OperatorReport) -> SsvOperator {
        SsvOperator {
            number: report.operator.get(),
            name: self
                .entry(report)
                .map(|entry| entry.name.clone())
                .filter(|name| !name.is_empty()),
            account: checksum_address(&report.facts.owner),
            fee: short_ether(yearly(report.facts.fee)),
            validators: u32::try_from(report.validators).unwrap_or(u32::MAX),
            private: report.facts.is_private,
        }
    }
}

impl Chain {
    /// `admitting` lists the operators that are known to accept the owner, even if they're private.
    pub(super) async fn review(
        &self,
        wanted: &[OperatorId],
        admitting: &[OperatorId],
        claims: Claims<'_>,
    ) -> Result<SsvOperators, ChainError> {
        let mut wanted = wanted.to_vec();
        wanted.sort_unstable();
        wanted.dedup();
        let reports = self.operator_reports(&wanted).await?;
        let network_fee = self.answer(&Contracts::for_network(&self.network).network_fee()).await?;
        Ok(review(wanted, &reports, admitting, network_fee, claims))
    }
}

/// Builds the review. It only gets a verdict and a price if `wanted` is a valid committee.
fn review(
    wanted: Vec<OperatorId>,
    reports: &[OperatorReport],
    admitting: &[OperatorId],
    network_fee: u128,
    claims: Claims<'_>,
) -> SsvOperators {
    let mut review = SsvOperators {
        requested: wanted.iter().map(|operator| operator.get()).collect(),
        found: reports.iter().map(|report| claims.operator(report)).collect(),
        ..SsvOperators::default()
    };
    if wanted.is_empty() {
        return review;
    }

    review.warnings = choice_warnings(reports, admitting);
    for report in reports {
        // The two differ if the directory lists the operator under another account.
        if claims.directory.get(report.operator) != claims.entry(report) {
            review.warnings.push(text!("ssv.choice.contradicted", operator = report.operator));
        }
    }

    if let Some(operator) =
        wanted.iter().find(|id| reports.iter().all(|report| report.operator != **id))
    {
        return SsvOperators { unusable: Some(text!("ssv.unknownOperator", operator)), ..review };
    }

    // The signing threshold.
    let needed = match OperatorSet::new(wanted) {
        Ok(set) => set.threshold().count(),
        Err(error) => {
            return SsvOperators { unusable: Some(sentence(&error.to_string())), ..review };
        }
    };

    let members: Vec<Member<'_>> =
        reports.iter().map(|report| Member { report, seat: claims.seat(report) }).collect();
    let seats: Vec<OperatorStatus> =
        (1..).zip(&members).map(|(number, member)| member.status(number)).collect();
    let diversity = diversity_of_seats(&seats, needed);
    review.warnings.extend(company_warnings(&members, needed));
    // Skip the worst risk, because the verdict already names it.
    review.warnings.extend(diversity.risks.into_iter().skip(1).map(|risk| risk.sentence));
    review.warnings.extend(country_warnings(&members, needed));

    let slashing = text!("seatPlan.slashing", n = needed_for_slashing(members.len(), needed));
    let fees = reports.iter().fold(network_fee, |sum, report| sum.saturating_add(report.facts.fee));
    let rewards = format!("{:.2}", YEARLY_REWARDS_WEI as f64 / 1e18);
    let fees = short_ether(yearly(fees));
    let price = text!("ssv.choice.price", price = fees, rewards, millions = ASSUMED_MILLIONS);
    SsvOperators {
        needed: u8::try_from(needed).ok(),
        verdict: Some(format!("{slashing} {}", diversity.sentence)),
        price: Some(price),
        yearly: Some(YearlyPrice { fees, rewards }),
        ..review
    }
}

/// The fewest operators that can get a validator slashed by signing twice. This is the smallest
/// possible overlap between two sets of `threshold` operators.
pub(crate) const fn needed_for_slashing(operators: usize, threshold: usize) -> usize {
    (2 * threshold).saturating_sub(operators)
}

/// Operator of a complete committee.
struct Member<'a> {
    report: &'a OperatorReport,
    seat: Seat,
}

impl Member<'_> {
    /// Presents the operator as a cluster member at position `number`, which is the form that the
    /// diversity check takes.
    fn status(&self, number: u8) -> OperatorStatus {
        let mut parts = self.seat.parts.clone();
        // Operators that share a connection share its provider, so a known provider covers that
        // risk.
        if !self.seat.part(Dependency::Provider).is_empty() {
            parts
                .entry(Dependency::Connection)
                .or_insert_with(|| vec![self.report.operator.to_string()]);
        }
        let known = |(on, names): (Dependency, Vec<String>)| KnownDependency {
            on,
            values: names.into_iter().map(Some).collect(),
            source: DependencySource::Reported,
        };
        OperatorStatus {
            number,
            nickname: Some(text!("operator.number", number = self.report.operator)),
            state: OperatorState::Here,
            dependencies: parts.into_iter().map(known).collect(),
            ..OperatorStatus::default()
        }
    }
}

/// Lists the members' operator IDs for use in a sentence.
fn numbers(members: &[&Member<'_>]) -> String {
    let mut operators: Vec<OperatorId> =
        members.iter().map(|member| member.report.operator).collect();
    operators.sort_unstable();
    listed(&operators.iter().map(ToString::to_string).collect::<Vec<_>>())
}

/// Warns about companies that hold enough seats, under several accounts, to stop the validator or
/// to sign for it alone. `needed` is the signing threshold.
fn company_warnings(members: &[Member<'_>], needed: usize) -> Vec<String> {
    // Group the members by company. Each member merges all groups with which it shares an account,
    // a name or a website.
    let mut companies: Vec<Vec<&Member<'_>>> = Vec::new();
    for member in members {
        let related = companies.extract_if(.., |company| {
            company
                .iter()
                .flat_map(|other| &other.seat.company)
                .any(|mark| member.seat.company.contains(mark))
        });
        let joined = related.flatten().chain([member]).collect();
        companies.push(joined);
    }

    let mut warnings = Vec::new();
    for company in companies {
        let account = company.first().map(|member| member.report.facts.owner);
        // `choice_warnings` already covers operators with the same account.
        if company.iter().all(|member| Some(member.report.facts.owner) == account) {
            continue;
        }
        if company.len() >= needed {
            warnings.push(text!("ssv.choice.companySigns", numbers = numbers(&company)));
        } else if members.len() - company.len() < needed {
            warnings.push(text!("ssv.choice.companyStops", numbers = numbers(&company)));
        }
    }
    warnings
}

/// Warns about countries with so many operators that the rest can't reach the threshold `needed`.
fn country_warnings(members: &[Member<'_>], needed: usize) -> Vec<String> {
    let mut countries = BTreeMap::<String, (String, Vec<&Member<'_>>)>::new();
    for member in members {
        for country in member.seat.part(Dependency::Country) {
            countries
                .entry(country.key)
                .or_insert_with(|| (country.name, Vec::new()))
                .1
                .push(member);
        }
    }

    let stopping = countries
        .into_values()
        .filter(|(_, there)| members.len().saturating_sub(there.len()) < needed);
    stopping
        .map(|(country, there)| text!("ssv.choice.country", country, numbers = numbers(&there)))
        .collect()
}

#[cfg(test)]
mod tests {
    use hearth_ssv::contract::OperatorFacts;
    use serde_json::json;

    use super::*;
    use crate::directory::tests::{account, directory_of, listed_operator};

    /// Operators 1 to 4, after these changes of their entries.
    fn reviewed(changes: &[(usize, &str, &str)], known: &[SsvKnownPart]) -> SsvOperators {
        let mut entries: Vec<_> = (1..=4).map(listed_operator).collect();
        for (number, field, value) in changes {
            entries[number - 1][*field] = json!(value);
        }
        let reports = [1, 2, 3, 4].map(|number| OperatorReport {
            operator: OperatorId::new(number).unwrap(),
            facts: OperatorFacts {
                owner: account(number),
                fee: 2 * Wei::GWEI.get(),
                is_private: false,
                is_active: true,
            },
            validators: 7,
        });
        let wanted = reports.iter().map(|report| report.operator).collect();
        review(
            wanted,
            &reports,
            &[],
            2 * Wei::GWEI.get(),
            Claims { directory: &directory_of(&entries), known },
        )
    }

    #[test]
    fn price_has_the_fees_of_the_chain_and_of_the_network() {
        let review = reviewed(&[(1, "eth_fee", "0")], &[]);
        assert_eq!(
            review.yearly,
            Some(YearlyPrice { fees: "0.02628".into(), rewards: "0.89".into() })
        );
        let price = review.price.unwrap();
        assert!(price.contains("0.02628 ETH") && price.contains("0.89 ETH"), "{price}");
        let slashing = "Any 2 operators who collude can get the validator slashed.";
        let verdict = format!("{slashing} {}", text!("diversity.continues"));
        assert_eq!((review.verdict, review.warnings), (Some(verdict), Vec::new()));
    }

    #[test]
    fn each_remaining_risk_is_named() {
        let one_company = [
            (1, "name", "Alder #1"),
            (4, "name", "alder 2"),
            (4, "website_url", "https://www.alder.example/a"),
            (2, "website_url", "alder.example"),
        ];
        for (changes, expected) in [
            (&one_company[..], text!("ssv.choice.companySigns", numbers = "1, 2 and 4")),
            (&one_company[..2], text!("ssv.choice.companyStops", numbers = "1 and 4")),
            (&[(1, "location", "Peru"), (3, "location", "peru")], "1 and 3 are in Peru".to_owned()),
            (
                &[(1, "eth1_node_client", "geth"), (2, "eth1_node_client", "Geth")],
                "If Geth fails".to_owned(),
            ),
            (&[(1, "setup_provider", "")], text!("diversity.unknown")),
            (
                &[(1, "setup_provider", "n/a"), (2, "setup_provider", "N/A")],
                text!("diversity.unknown"),
            ),
            (
                &[
                    (1, "setup_provider", "Amazon Web Services"),
                    (2, "setup_provider", "AWS eu-central-1"),
                ],
                "If AWS fails".to_owned(),
            ),
            (
                &[(1, "location", "DE"), (3, "location", "Frankfurt, Germany")],
                "1 and 3 are in Germany".to_owned(),
            ),
        ] {
            let review = reviewed(changes, &[]);
            let said = review.verdict.unwrap() + &review.warnings.concat();
            assert!(said.contains(&expected), "{changes:?}: {said}");
        }
    }

    #[test]
    fn chain_and_owner_count_more_than_the_directory() {
        let review = reviewed(&[(2, "owner_address", account(9).to_string().as_str())], &[]);
        assert!(review.found[0].name.is_some() && review.found[1].name.is_none());
        assert_eq!(review.warnings, [text!("ssv.choice.contradicted", operator = 2)]);

        let own = SsvKnownPart { operator: 1, on: Dependency::Provider, value: "Acme".into() };
        assert!(
            reviewed(&[(3, "setup_provider", "Acme")], &[own])
                .verdict
                .unwrap()
                .contains("If Acme fails")
        );
    }

    #[test]
    fn default_names_and_pages_on_one_platform_make_no_company() {
        let changes = [
            (1, "name", "Operator 1"),
            (2, "name", "Operator 2"),
            (3, "website_url", "https://x.com/one"),
            (4, "website_url", "x.com/other"),
        ];
        assert_eq!(reviewed(&changes, &[]).warnings, Vec::<String>::new());
    }
}
