//! Generates `bindings/api.ts`, the UI's TypeScript types, from this crate. A test checks that the
//! committed file is up to date.
//!
//! To refresh them: `UPDATE=1 cargo test -p hearth-api typescript`.

use std::any::TypeId;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use hearth_types::DutyKind;
use ts_rs::{Config, TS, TypeVisitor};

use crate::alerts::ALERT_SUBJECT;
use crate::commands::{TypeScriptList, for_typescript};
use crate::disclosure::NodeFact;
use crate::diversity::Dependency;
use crate::earnings::REAL_MONEY_WARNING;
use crate::forks::GLOAS_EPOCHS;
use crate::lido::{LIDO, Lido};
use crate::message::{ClientMessage, PROTOCOL, ServerMessage};
use crate::older::LEVEL;
use crate::rehearsal::{MAX_PRACTICE_OPERATORS, RehearsalMessage, RehearsalRequest};
use crate::view::{HEARTBEAT_MS, STALE_MS};
use crate::web_pages::{GUIDES, SSV_PAGES, SsvPages};

const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/bindings/api.ts");

/// Types and commands that were collected so far.
struct Bindings {
    config: Config,
    seen: BTreeSet<TypeId>,
    /// Declarations by name.
    types: BTreeMap<String, String>,
    /// The body of the `Commands` type, with one line per command.
    commands: String,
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

/// Returns the contents of `bindings/api.ts`.
fn bindings() -> String {
    // 64-bit values that can exceed 2^53 are already strings; see `view`.
    let config = Config::new().with_large_int("number");
    let mut all =
        Bindings { config, seen: BTreeSet::new(), types: BTreeMap::new(), commands: String::new() };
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
        ("LEVEL", u64::from(LEVEL)),
        ("HEARTBEAT_MS", HEARTBEAT_MS),
        ("STALE_MS", STALE_MS),
        ("MAX_PRACTICE_OPERATORS", u64::from(MAX_PRACTICE_OPERATORS)),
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

    let facts = |is_wanted: fn(NodeFact) -> bool| {
        NodeFact::ALL
            .into_iter()
            .filter(|fact| is_wanted(*fact))
            .map(NodeFact::name)
            .collect::<Vec<_>>()
    };
    let typed_parts = Dependency::ALL.into_iter().filter(|on| on.is_typed()).map(Dependency::name);
    for (name, of, members) in [
        ("TYPED_FACTS", "NodeFact", facts(NodeFact::is_typed)),
        ("CONDITION_FACTS", "NodeFact", facts(NodeFact::is_condition)),
        ("JUDGED_PARTS", "Dependency", Dependency::JUDGED.map(Dependency::name).to_vec()),
        ("TYPED_PARTS", "Dependency", typed_parts.collect()),
        ("ALERT_SUBJECT", "string", ALERT_SUBJECT.to_vec()),
    ] {
        writeln!(text, "export const {name}: readonly {of}[] = {members:?};").unwrap();
    }

    // Then the commands, and all the types that they use.
    writeln!(text, "\nexport type Commands = {{\n{}}};", all.commands).unwrap();
    for declaration in all.types.values() {
        writeln!(text, "\nexport {declaration}").unwrap();
    }
    text
}

#[test]
fn typescript_types_match_this_crate() {
    let bindings = bindings();
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(FILE, &bindings).unwrap();
    }
    let committed = std::fs::read_to_string(FILE).unwrap_or_default();
    assert!(
        committed == bindings,
        "{FILE} is stale; refresh it: UPDATE=1 cargo test -p hearth-api typescript"
    );
}

#[test]
fn duty_kinds_have_the_same_names_in_typescript() {
    for kind in DutyKind::ALL {
        assert_eq!(serde_json::to_value(kind).unwrap(), kind.name());
    }
}
