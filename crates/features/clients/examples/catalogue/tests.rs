//! The tool, as a publisher uses it, with a maker's server on this computer.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::process::Command;

use hearth_clients::Catalogue;

use super::*;

const NOW: Timestamp = Timestamp::constant(1_800_000_000, 0);
/// The signatures in `pgp/` are for this program. Their secret keys were deleted.
const TOOL: &str = "#!/bin/sh\necho tool 1.2.3\n";
const SUM: &str = "801c254d825a8a122300420e53ebe9a51e84b06a8388bf08614c2dcd5559e933";
const MAKER: &str = "C0AF301C49194A30730C6459A2E83F6AF71837CF";
const MAKER_SUBKEY: &str = "5F9BD6D5CCF684D0A1763328981140FE783B89D7";
const REVOKED: &str = "0892324AF9EFC106CA2A84CB191A87C2AD00C929";
const KEYRING: &str = concat!("--keyring=", env!("CARGO_MANIFEST_DIR"), "/examples/catalogue/pgp/keys.asc");
const SUMS: &str = "proof = { sums = '{url}.sha256' }";

/// Folder of a publisher, and a server for the files in it.
struct Desk {
    folder: tempfile::TempDir,
    url: String,
}

impl Desk {
    /// `None`: this machine lacks one of these programs.
    fn with(programs: &[&str]) -> Option<Self> {
        if let Some(name) = programs.iter().find(|name| Command::new(name).arg("--version").output().is_err()) {
            hearth_testkit::missing(format!("{name} is not installed"));
            return None;
        }
        let folder = tempfile::tempdir().unwrap();
        let server = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", server.local_addr().unwrap());
        let served = folder.path().to_owned();
        std::thread::spawn(move || {
            for mut stream in server.incoming().map(Result::unwrap) {
                let lines = BufReader::new(&stream).lines().map(Result::unwrap);
                let request = Vec::from_iter(lines.take_while(|line| !line.is_empty()));
                let file = fs::read(served.join(&request[0].split(' ').nth(1).unwrap()[1..]));
                let (status, body) = file.map_or((404, Vec::new()), |body| (200, body));
                let head = format!("HTTP/1.0 {status} -\r\nContent-Length: {}\r\n\r\n", body.len());
                stream.write_all(&[head.as_bytes(), &body].concat()).unwrap();
            }
        });
        let desk = Self { folder, url };
        desk.write("tool", TOOL);
        Some(desk)
    }

    fn path(&self, name: &str) -> String {
        self.folder.path().join(name).display().to_string()
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.path(name), content).unwrap();
    }

    /// Recipe of the client Tool with this file for this system.
    fn recipe(&self, file: &str, more: &str) -> String {
        let source = format!("sources.{} = '{}/{file}'", this_system(), self.url);
        format!(
            "[[clients]]\nname = 'Tool'\nlayer = 'execution'\nversion = '1.2.3'\nprogram = 'tool'\n{source}\n{more}\n"
        )
    }

    fn run(&self, recipes: &str, options: &[&str]) -> Result<String, String> {
        self.write("recipes.toml", recipes);
        let [recipes, out, cache] = ["recipes.toml", "out", "cache"].map(|name| self.path(name));
        let all = [&["tool", "--recipes", &recipes, "--out", &out, "--cache", &cache], options].concat();
        run(&Arguments::try_parse_from(all).unwrap(), NOW).map_err(|error| format!("{error:#}"))
    }

    fn draft(&self) -> Option<Catalogue> {
        fs::read(self.path("out/clients.draft.json")).ok().map(|text| serde_json::from_slice(&text).unwrap())
    }

    #[track_caller]
    fn assert_stops(&self, recipes: &str, options: &[&str], reason: &str) {
        let error = self.run(recipes, options).unwrap_err();
        assert!(error.starts_with(&format!("Tool for {}", this_system())) && error.contains(reason), "{error}");
        assert_eq!(self.draft(), None);
    }
}

#[test]
fn good_file_gets_its_hash_and_is_downloaded_once() {
    let Some(desk) = Desk::with(&["curl"]) else { return };
    desk.write("tool.sha256", SUM);
    let report = desk.run(&desk.recipe("tool", SUMS), &["--tried=tool"]).unwrap();
    assert!(report.starts_with("Wrote"), "{report}");
    let draft = desk.draft().unwrap();
    let file =
        Download { name: "tool".into(), url: format!("{}/tool", desk.url), bytes: 26, sha256: SUM.into() };
    assert_eq!(draft.clients[0].files, [(this_system(), file)].into());
    assert!(draft.clients[0].tried);
    assert_eq!((draft.counter, draft.expires_ms), (1_800_000_000, 1_800_000_000_000 + 21 * 86_400_000));

    fs::remove_file(desk.path("tool")).unwrap();
    desk.run(&desk.recipe("tool", SUMS), &["--tried=tool"]).unwrap();
    assert_eq!(desk.draft(), Some(draft));
}

#[test]
fn report_names_a_missing_proof_a_missing_trial_and_another_version() {
    let Some(desk) = Desk::with(&["curl"]) else { return };
    let report = desk.run(&desk.recipe("tool", "").replace("1.2.3", "1.3.0"), &[]).unwrap();
    for gap in ["NO PROOF", "not tried", "its program reports another version"] {
        assert!(report.contains(&format!("Tool 1.3.0: {gap}")), "{report}");
    }
    assert!(!desk.draft().unwrap().clients[0].tried);
}

#[test]
fn failed_download_stops_it_and_leaves_no_earlier_draft() {
    let Some(desk) = Desk::with(&["curl"]) else { return };
    desk.run(&desk.recipe("tool", ""), &[]).unwrap();
    desk.write("empty", "");
    for (recipe, reason) in [
        (desk.recipe("missing", ""), "Cannot download"),
        (desk.recipe("tool", SUMS), "Cannot download"),
        (desk.recipe("empty", ""), "file of 0 bytes"),
        (desk.recipe("-tool", ""), "its file name"),
        (desk.recipe("tool", "").replace(&desk.url, &format!("file://{}", desk.path("."))), "https://"),
    ] {
        desk.assert_stops(&recipe, &[], reason);
    }
}

#[test]
fn wrong_checksum_stops_it_before_the_program_starts() {
    let Some(desk) = Desk::with(&["curl"]) else { return };
    desk.write("tool", format!("#!/bin/sh\necho > '{}'\n", desk.path("started")));
    desk.write("tool.sha256", SUM);
    desk.assert_stops(&desk.recipe("tool", SUMS), &[], "lacks the checksum");
    assert!(!fs::exists(desk.path("started")).unwrap());
}

#[test]
fn checksum_counts_alone_or_with_the_name_of_its_file() {
    let file = Download { name: "tool".into(), url: String::new(), bytes: 1, sha256: SUM.into() };
    for (text, counts) in [
        (format!("{}\r\n", SUM.to_uppercase()), true),
        (format!("00  other\n{SUM}  tool\n"), true),
        (format!("{SUM} *build/tool"), true),
        (format!("SHA256 (tool) = {SUM}"), true),
        (format!("{SUM}  tool.zip\n00  tool\n"), false),
        (format!("{SUM}00  tool"), false),
        (String::new(), false),
    ] {
        assert_eq!(proof::has_sum(&text, &file), counts, "{text}");
    }
}

#[test]
fn only_a_signature_of_this_file_by_a_current_key_of_the_recipe_passes() {
    let Some(desk) = Desk::with(&["curl", "gpg"]) else { return };
    let recipe = |file: &str, key: &str, signature: &str| {
        desk.write(&format!("{file}.asc"), signature);
        desk.recipe(file, &format!("proof = {{ pgp = ['{key}'], suffix = '.asc' }}"))
    };
    let by_maker = include_str!("pgp/maker.asc");
    for key in [MAKER, MAKER_SUBKEY] {
        desk.run(&recipe("tool", key, by_maker), &[KEYRING]).unwrap();
    }
    desk.write("changed", format!("{TOOL}\n"));
    for (file, key, signature) in [
        ("tool", MAKER, include_str!("pgp/other.asc")),
        ("tool", REVOKED, include_str!("pgp/revoked.asc")),
        ("tool", &MAKER[24..], by_maker),
        ("tool", MAKER, ""),
        ("changed", MAKER, by_maker),
    ] {
        desk.assert_stops(&recipe(file, key, signature), &[KEYRING], "no valid signature");
    }
}

#[test]
fn program_that_does_not_start_stops_it() {
    let Some(desk) = Desk::with(&["curl"]) else { return };
    for (file, program, reason) in [
        ("exits", "#!/bin/sh\necho no library >&2\nexit 1\n", "no library"),
        ("foreign", "#!/no/such/loader\n", "does not start"),
        ("damaged.tar.gz", TOOL, "Cannot unpack"),
    ] {
        desk.write(file, program);
        desk.assert_stops(&desk.recipe(file, ""), &[], reason);
    }
}

#[test]
fn archive_for_windows_needs_the_program_with_its_ending() {
    let Some(desk) = Desk::with(&["curl"]) else { return };
    for (program, is_found) in [("tool.exe", true), ("tool", false)] {
        let file = format!("{program}.zip");
        let mut zip = zip::ZipWriter::new(fs::File::create(desk.path(&file)).unwrap());
        zip.start_file(format!("top/{program}"), zip::write::SimpleFileOptions::default()).unwrap();
        zip.finish().unwrap();
        let result = desk.run(&desk.recipe(&file, "").replace(&this_system(), "windows-x86_64"), &[]);
        assert_eq!(result.as_ref().is_ok_and(|report| report.contains("not started")), is_found, "{result:?}");
    }
}

#[test]
fn client_with_a_runtime_starts_with_its_arguments_up_to_the_main_class() {
    let Some(desk) = Desk::with(&["curl"]) else { return };
    let java = "#!/bin/sh\n[ $1 = --version ] || { [ -f \"$2\" ] && [ \"$3 $4\" = 'Main --version' ]; } && echo 1.2.3\n";
    desk.write("java", java);
    let java = desk.recipe("java", "").replace("Tool", "Java").replace("execution", "runtime");
    let recipes =
        |always| desk.recipe("tool", &format!("runtime = 'Java'\narguments.always = {always}")) + &java;
    let report = desk.run(&recipes("['-cp', '{home}/tool', 'Main', '--data={data}']"), &[]).unwrap();
    assert!(!report.contains("not started") && !report.contains("another version"), "{report}");
    assert!(desk.run(&recipes("['--data={data}']"), &[]).unwrap().contains("Tool 1.2.3: not started"));
    desk.assert_stops(&recipes("['-cp', '{home}/tool', 'Other']"), &[], "does not start");
}

#[test]
fn mistake_in_the_recipes_or_a_name_is_reported() {
    let desk = Desk::with(&[]).unwrap();
    for (recipes, tried, reason) in [
        (desk.recipe("tool", "withdrawen = ['1.2.2']"), "Tool", "withdrawen is unknown"),
        (desk.recipe("tool", "runtime = 'Java'"), "Tool", "needs the runtime Java"),
        (desk.recipe("tool", "").repeat(2), "Tool", "two recipes"),
        (desk.recipe("tool", ""), "Tool,Teeku", "Teeku, which has no recipe"),
        (String::new(), "Tool", "no client"),
    ] {
        let error = desk.run(&recipes, &["--tried", tried]).unwrap_err();
        assert!(error.contains(reason), "{error}");
    }
}

#[test]
fn recipes_of_this_version_have_no_such_mistake() {
    assert_eq!(recipes::read(RECIPES.as_ref(), &[]).unwrap(), Catalogue::built_in());
}
