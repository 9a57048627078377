//! Generates `bindings/api.ts` from this crate: the UI's TypeScript types, and the constants and
//! simple rules that it shares with the node. A test checks that the committed file is up to date,
//! and that it never changes without a new [`API_VERSION`].
//!
//! To refresh them: `UPDATE=1 cargo test -p hearth-api typescript`.

use std::any::TypeId;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use hearth_types::{DutyKind, Network};
use serde::de::DeserializeOwned;
use ts_rs::{Config, TS, TypeVisitor};

use crate::alerts::ALERT_SUBJECT;
use crate::clients::ClientsStage;
use crate::commands::{TypeScriptList, for_typescript};
use crate::deposit::{BackupCheck, ChainCheck, LockCheck};
use crate::disclosure::NodeFact;
use crate::diversity::Dependency;
use crate::duty::is_judged_by_chain;
use crate::earnings::{Coin, REAL_MONEY_WARNING};
use crate::forks::GLOAS_EPOCHS;
use crate::history::Period;
use crate::lido::{LIDO, Lido};
use crate::logs::{LogLevel, MAX_LINES};
use crate::message::{API_VERSION, ClientMessage, FROZEN_COMMANDS, Hello, PROTOCOL, ServerMessage};
use crate::reach::ReachWay;
use crate::rehearsal::{MAX_PRACTICE_OPERATORS, RehearsalMessage, RehearsalRequest};
use crate::ssv_changes::MAX_PAYMENT_DAYS;
use crate::stake::{RequestStage, StakeKind};
use crate::view::{HEARTBEAT_MS, NAME_BYTES, OperatorStatus, STALE_MS};
use crate::web_pages::{GUIDES, SSV_PAGES, SsvPages};

const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/bindings/api.ts");
/// The types that work between any two versions. Never edit this file.
const FROZEN: &str = include_str!("../tests/frozen.ts");

/// Types and commands that were collected so far.
struct Bindings {
    config: Config,
    seen: BTreeSet<TypeId>,
    /// Declarations by name.
    types: BTreeMap<String, String>,
    /// The body of the `Commands` type, with one line per command.
    commands: String,
}

impl Bindings {
    fn new() -> Self {
        // 64-bit values that can exceed 2^53 are already strings; see `view`.
        let config = Config::new().with_large_int("number");
        Self { config, seen: BTreeSet::new(), types: BTreeMap::new(), commands: String::new() }
    }
}

impl TypeVisitor for Bindings {
    fn visit<T: TS + 'static + ?Sized>(&mut self) {
        if !self.seen.insert(TypeId::of::<T>()) {
            return;
        }
        // Built-in TypeScript types have no declaration.
        if T::output_path().is_some() {
            self.types.insert(T::ident(&self.config), laid_out(&T::decl(&self.config)));
        }
        T::visit_dependencies(self);
    }
}

impl TypeScriptList for Bindings {
    fn command<Request: TS + 'static, Reply: TS + 'static>(&mut self, name: &str, acts: bool) {
        self.visit::<Request>();
        self.visit::<Reply>();
        let request = Request::name(&self.config);
        let reply = Reply::name(&self.config);
        writeln!(
            self.commands,
            "  {name}: {{ request: {request}; reply: {reply}; acts: {acts} }};"
        )
        .unwrap();
    }
}

/// Tidies a declaration from ts-rs: puts each one-line doc comment on a single line, and indents
/// the fields.
fn laid_out(declaration: &str) -> String {
    let short = declaration.replace("\n/**\n * ", "\n  /** ").replace("\n */\n", " */\n  ");
    short.lines().map(str::trim_end).collect::<Vec<_>>().join("\n")
}

/// Lists the variants of an enum without fields, each with its name in JSON.
fn variants<T: TS + DeserializeOwned>() -> impl Iterator<Item = (String, T)> {
    let union = T::inline(&Config::new());
    let names: Vec<String> = union.split(" | ").map(|name| name.replace('"', "")).collect();
    names.into_iter().map(|name| {
        let variant = serde_json::from_value(name.as_str().into()).unwrap();
        (name, variant)
    })
}

/// A list of strings in TypeScript.
struct ValueSet {
    type_name: String,
    members: Vec<String>,
}

impl ValueSet {
    fn new(type_name: &str, members: impl IntoIterator<Item = &'static str>) -> Self {
        let members = members.into_iter().map(str::to_owned).collect();
        Self { type_name: type_name.to_owned(), members }
    }

    /// The variants of an enum for which `rule` holds.
    fn matching<T: TS + DeserializeOwned + Copy>(rule: impl Fn(T) -> bool) -> Self {
        let members = variants().filter(|(_, variant)| rule(*variant)).map(|(name, _)| name);
        Self { type_name: T::name(&Config::new()), members: members.collect() }
    }
}

/// The rules that only depend on one value, each as the set of values for which it holds.
fn value_sets() -> Vec<(&'static str, ValueSet)> {
    let operator = |state| OperatorStatus { state, ..OperatorStatus::default() };
    let judged_duties = DutyKind::ALL.into_iter().filter(|kind| is_judged_by_chain(*kind));

    vec![
        ("TYPED_FACTS", ValueSet::matching(NodeFact::is_typed)),
        ("CONDITION_FACTS", ValueSet::matching(NodeFact::is_condition)),
        ("JUDGED_PARTS", ValueSet::new("Dependency", Dependency::JUDGED.map(Dependency::name))),
        ("TYPED_PARTS", ValueSet::matching(Dependency::is_typed)),
        ("CLIENT_PARTS", ValueSet::matching(Dependency::is_client)),
        ("ALERT_SUBJECT", ValueSet::new("string", ALERT_SUBJECT)),
        ("LOG_LEVELS", ValueSet::new("LogLevel", LogLevel::ALL.map(LogLevel::name))),
        ("JUDGED_DUTIES", ValueSet::new("DutyKind", judged_duties.map(DutyKind::name))),
        ("SIGNING_STATES", ValueSet::matching(|state| operator(state).signs())),
        ("ABSENT_STATES", ValueSet::matching(|state| operator(state).is_absent())),
        ("ALLOWS_DEPOSIT", ValueSet::matching(|check: ChainCheck| !check.prevents_deposit())),
        ("SAME_LOCK", ValueSet::matching(LockCheck::is_same)),
        ("LOCK_NEEDS_MANUAL_CHECK", ValueSet::matching(LockCheck::needs_manual_check)),
        ("BACKUP_DONE", ValueSet::matching(BackupCheck::is_done)),
        ("BLOCKING_STAGES", ValueSet::matching(RequestStage::blocks_another)),
        ("OPEN_STAGES", ValueSet::matching(RequestStage::is_open)),
        ("PAYING_KINDS", ValueSet::matching(StakeKind::pays)),
        ("CLIENTS_ON_THE_WAY", ValueSet::matching(ClientsStage::is_on_the_way)),
        ("WORKING_WAYS", ValueSet::matching(ReachWay::works)),
    ]
}

/// Declares ether, and the public networks with their currencies.
fn networks() -> String {
    let literal = |Coin { symbol, gwei }| format!("{{ symbol: {symbol:?}, gwei: {gwei} }}");

    let mut text = format!("export const ETHER: Coin = {};\n", literal(Coin::default()));
    text.push_str("export const PUBLIC_NETWORKS = [\n");
    for network in Network::public() {
        let Network { name, chain_id, .. } = &network;
        let test = !network.holds_real_money();
        let coin = literal(Coin::for_network(name));
        writeln!(text, "  {{ name: {name:?}, chain: {chain_id}, test: {test}, coin: {coin} }},")
            .unwrap();
    }
    text + "];\n\n"
}

/// Returns the contents of `bindings/api.ts`.
fn bindings() -> String {
    let mut all = Bindings::new();
    all.visit::<ClientMessage>();
    all.visit::<ServerMessage>();
    all.visit::<RehearsalRequest>();
    all.visit::<RehearsalMessage>();
    for_typescript(&mut all);

    let kinds = DutyKind::ALL.map(|kind| format!("\"{}\"", kind.name())).join(" | ");
    all.types.insert("DutyKind".into(), format!("type DutyKind = {kinds};"));

    // First the constants that the UI shares with the node.
    let mut text = String::from(
        "// Made from crates/services/api; do not edit. To refresh: \
         UPDATE=1 cargo test -p hearth-api typescript\n\n",
    );
    for (name, value) in [
        ("PROTOCOL", u64::from(PROTOCOL)),
        ("API_VERSION", u64::from(API_VERSION)),
        ("HEARTBEAT_MS", HEARTBEAT_MS),
        ("STALE_MS", STALE_MS),
        ("MAX_PRACTICE_OPERATORS", u64::from(MAX_PRACTICE_OPERATORS)),
        ("MAX_NAME_BYTES", u64::try_from(NAME_BYTES).unwrap()),
        ("MAX_LOG_LINES", u64::try_from(MAX_LINES).unwrap()),
        ("MAX_PAYMENT_DAYS", u64::from(MAX_PAYMENT_DAYS)),
    ] {
        writeln!(text, "export const {name} = {value};").unwrap();
    }

    let warning = REAL_MONEY_WARNING.unwrap_or_default();
    writeln!(text, "export const REAL_MONEY_WARNING = {warning:?};").unwrap();

    let nothing_changed = hearth_text::text!("error.nothingChanged");
    writeln!(text, "export const NOTHING_CHANGED = {nothing_changed:?};").unwrap();

    let guides = GUIDES.map(|(system, url)| format!("  {system}: \"{url}\",\n")).concat();
    writeln!(text, "\nexport const GUIDES = {{\n{guides}}};").unwrap();

    let pages = SSV_PAGES.map(|SsvPages { network, app, explorer }| {
        format!("  {network}: {{ app: \"{app}\", explorer: \"{explorer}\" }},\n")
    });
    writeln!(text, "\nexport const SSV_PAGES = {{\n{}}};\n", pages.concat()).unwrap();

    let lido = LIDO.map(|Lido { network, vault, fee_recipient, .. }| {
        format!(
            "  {{ network: \"{network}\", vault: \"{vault}\", \
             feeRecipient: \"{fee_recipient}\" }},\n"
        )
    });
    writeln!(text, "export const LIDO = [\n{}];\n", lido.concat()).unwrap();

    writeln!(
        text,
        "export const GLOAS_NETWORKS = {:?};\n",
        GLOAS_EPOCHS.map(|(network, _)| network)
    )
    .unwrap();

    text.push_str(&networks());

    let steps = variants::<Period>().map(|(name, period)| format!("{name}: {}", period.step_ms()));
    let steps = Vec::from_iter(steps).join(", ");
    writeln!(text, "export const PERIOD_STEP_MS = {{ {steps} }};\n").unwrap();

    for (name, ValueSet { type_name, members }) in value_sets() {
        writeln!(text, "export const {name}: readonly {type_name}[] = {members:?};").unwrap();
    }

    // Then the commands, and all the types that they use.
    writeln!(text, "\nexport type Commands = {{\n{}}};", all.commands).unwrap();
    for declaration in all.types.values() {
        writeln!(text, "\nexport {declaration}").unwrap();
    }
    text
}

/// The words of TypeScript code, without its documentation and its layout.
fn code_of(text: &str) -> Vec<&str> {
    let code = text.split("/**").map(|part| part.split_once("*/").map_or(part, |(_, rest)| rest));
    code.flat_map(str::split_whitespace).collect()
}

/// Whether the code in the file has changed, although its API version hasn't.
fn needs_new_version(committed: &str, generated: &str) -> bool {
    let has_same_version = committed.contains(&format!("const API_VERSION = {API_VERSION};"));
    has_same_version && code_of(committed) != code_of(generated)
}

#[test]
fn typescript_types_match_this_crate() {
    let bindings = bindings();
    let committed = std::fs::read_to_string(FILE).unwrap();
    assert!(
        !needs_new_version(&committed, &bindings),
        "the API has changed, so raise API_VERSION in message.rs"
    );

    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(FILE, &bindings).unwrap();
        return;
    }
    assert!(
        committed == bindings,
        "{FILE} is stale; refresh it: UPDATE=1 cargo test -p hearth-api typescript"
    );
}

#[test]
fn changed_type_needs_a_new_version_and_a_changed_comment_does_not() {
    let file = |version, comment, field| {
        format!("const API_VERSION = {version};\ntype A = {{\n  /** {comment} */\n  {field}, }};")
    };
    let committed = file(API_VERSION, "Old.", "a: number");
    let retyped = file(API_VERSION, "Old.", "a: string");

    assert!(needs_new_version(&committed, &retyped));
    assert!(!needs_new_version(&committed, &file(API_VERSION, "New.", "a: number")));
    assert!(!needs_new_version(&file(API_VERSION - 1, "Old.", "a: number"), &retyped));
}

/// Collects the frozen commands, and ignores all others.
struct FrozenBindings(Bindings);

impl TypeScriptList for FrozenBindings {
    fn command<Request: TS + 'static, Reply: TS + 'static>(&mut self, name: &str, acts: bool) {
        if FROZEN_COMMANDS.contains(&name) {
            self.0.command::<Request, Reply>(name, acts);
        }
    }
}

#[test]
fn hello_and_frozen_commands_never_change() {
    let mut frozen = FrozenBindings(Bindings::new());
    frozen.0.visit::<Hello>();
    for_typescript(&mut frozen);

    let Bindings { commands, types, .. } = frozen.0;
    let declarations = Vec::from_iter(types.into_values()).join("\n");
    let current = format!("type Commands = {{\n{commands}}};\n{declarations}");
    assert_eq!(code_of(&current).join(" "), code_of(FROZEN).join(" "));
}

#[test]
fn duty_kinds_have_the_same_names_in_typescript() {
    for kind in DutyKind::ALL {
        assert_eq!(serde_json::to_value(kind).unwrap(), kind.name());
    }
}
