//! Clients from a stand-in for their makers' servers. `tests/external/realchain/clients/makers.rs`
//! has the real clients.

use std::path::Path;

use hearth_clients::{
    DownloadError, NoRelease, NoReleaseKind, Origin, Package, Piece, Program, Recipe, Release,
    ReleaseQuery, StartVerdict, Trial, UpstreamReleases, download,
};
use hearth_tests::hearth;
use hearth_tests::makers::{Owner, TestKey, recipe, script, with_makers};
use hearth_tests::publisher::archive;
use hearth_update::Timestamp;
use sha2::{Digest, Sha256};

const NEWEST: ReleaseQuery<'_> = ReleaseQuery::Newest { network: "hoodi" };

fn now_ms() -> u64 {
    Timestamp::now().as_millisecond().unsigned_abs()
}

async fn find(recipe: &Recipe, query: ReleaseQuery<'_>) -> Result<Release, NoRelease> {
    UpstreamReleases::new().unwrap().release(recipe, query, now_ms()).await
}

/// Installs the newest release. Its folder exists exactly if that succeeds.
async fn install(recipe: Recipe, folder: &Path) -> Result<Program, DownloadError> {
    let program = Program {
        origin: Origin::Release(find(&recipe, NEWEST).await.unwrap()),
        recipe: recipe.into(),
    };
    let piece = Piece::from_program(&program).unwrap();
    let outcome = download(folder, piece.clone()).await;
    assert_eq!(folder.join(piece.target).exists(), outcome.is_ok(), "{outcome:?}");
    outcome.map(|()| program)
}

/// Recipe with a key that is not built in, as that of Nethermind.
fn signed_by(client: &str, key: &TestKey) -> Recipe {
    let mut recipe = recipe(client);
    recipe.maker.as_mut().unwrap().signature.as_mut().unwrap().key = key.fingerprint();
    recipe
}

fn key_url(fingerprint: &str) -> String {
    format!("https://keyserver.ubuntu.com/pks/lookup?op=get&options=mr&search=0x{fingerprint}")
}

// Shows: makers-proof
#[test]
fn default_build_refuses_a_test_key_installs_by_a_digest_and_starts_without_the_makers() {
    with_makers(async |makers| {
        let key = TestKey::generate();
        for client in ["Geth", "Prysm", "Erigon", "Lodestar"] {
            makers.publish(client, "v90.0.0", script(client).as_bytes(), Some(&key));
        }
        let mut owner = Owner::start(&hearth(), makers.folder.join("owner")).await;
        owner.install("geth", "prysm");
        owner.sees("", "isn't signed with the client team's known key", 2).await;
        assert_eq!(owner.programs(), 0);
        assert!(!makers.served().requests.iter().any(|url| url.contains("keyserver")));
        owner.succeeds("remove --yes");

        let offer = owner.install("erigon", "lodestar");
        assert!(offer.contains("90.0.0") && offer.contains("doesn't sign this release"), "{offer}");
        owner.sees("logs", "started with", 2).await;

        owner.succeeds("stop --yes");
        makers.served().pages.clear();
        owner.restart().await;
        owner.succeeds("start");
        owner.sees("logs -n 200", "started with", 4).await;
    });
}

#[test]
fn offer_skips_clients_without_a_release_and_an_update_needs_an_approval_but_no_turn_without_a_cluster()
 {
    with_makers(async |makers| {
        let publish = |client, tag| makers.publish(client, tag, script(client).as_bytes(), None);
        publish("Erigon", "v90.0.0");
        publish("Grandine", "90.0.0");
        // Hearth would prefer it to Erigon, but it lacks its signature.
        publish("Reth", "v90.0.0");
        let mut owner = Owner::start(&hearth(), makers.folder.join("owner")).await;
        let offer = owner.succeeds("suggest");
        for words in
            ["Erigon and Grandine for hoodi", "Released", "hasn't been tested with", "Not included"]
        {
            assert!(offer.contains(words), "{offer}");
        }
        owner.install("erigon", "grandine");
        owner.sees("logs", "started with", 2).await;

        let file = publish("Erigon", "v90.1.0");
        assert!(owner.ask("update").contains("Nothing was changed"));
        let requests = makers.served().requests.clone();
        owner.restart().await;
        owner.sees("", "Erigon 90.1.0 is available", 1).await;
        assert!(makers.served().requests == requests && !requests.contains(&file));
        owner.succeeds("update --yes");
        owner.sees("", "Erigon 90.1.0, running", 1).await;

        makers.served().pages.clear();
        owner.succeeds("switch erigon@90.0.0 --yes");
        owner.sees("", "Erigon 90.0.0, running", 1).await;
        owner.succeeds("options consensus --add --builder-url=http://localhost:1 --yes");
        owner.sees("", "hearth clients proceed consensus", 1).await;
        owner.succeeds("proceed consensus --yes");
        owner.sees("logs", "--builder-url=http://localhost:1", 1).await;
    });
}

#[test]
fn prerelease_or_older_version_needs_its_name_and_a_late_file_or_signature_leads_to_the_release_before()
 {
    with_makers(async |makers| {
        let key = TestKey::generate();
        for (client, tags) in [
            ("Grandine", &["2.0.6", "3.0.0-rc.2"][..]),
            ("Prysm", &["v90.1.0", "v90.0.1", "v91.0.0-rc.0"]),
            ("Geth", &["v90.0.0"]),
            ("Nethermind", &["2.2.2"]),
            ("Java", &["25.0.4+101.0.LTS"]),
        ] {
            tags.iter().for_each(|tag| drop(makers.publish(client, tag, b"program", Some(&key))));
        }
        let late = makers.publish("Geth", "v90.0.1", b"program", Some(&key));
        makers.served().pages.remove(&late);
        for client in ["Geth", "Prysm", "Nethermind"] {
            makers.publish(client, "v90.2.0", b"program", None);
        }
        for (client, query, expected) in [
            ("Prysm", NEWEST, Ok("90.1.0")),
            ("Prysm", ReleaseQuery::Named("90.0.1"), Ok("90.0.1")),
            ("Prysm", ReleaseQuery::Named("v91.0.0-rc.0"), Ok("91.0.0-rc.0")),
            ("Prysm", ReleaseQuery::Named("../tags/v90.0.1"), Err("has no build")),
            ("Grandine", NEWEST, Ok("2.0.6")),
            ("Grandine", ReleaseQuery::Named("3.0.0-rc.2"), Ok("3.0.0-rc.2")),
            ("Geth", NEWEST, Ok("90.0.0")),
            ("Geth", ReleaseQuery::Named("90.0.1"), Err("has no build")),
            ("Java", NEWEST, Ok("25.0.4+101.0.LTS")),
            ("Prysm", ReleaseQuery::Named("90.2.0"), Err("has no build")),
            ("Nethermind", NEWEST, Err("is 2.2.2, but hoodi needs")),
            ("Nethermind", ReleaseQuery::Newest { network: "mainnet" }, Ok("2.2.2")),
            ("Teku", NEWEST, Err("No recent stable release")),
        ] {
            match (find(&recipe(client), query).await, expected) {
                (Ok(release), Ok(version)) => assert_eq!(release.version.to_string(), version),
                (Err(lack), Err(words)) => {
                    assert!(
                        lack.kind == NoReleaseKind::Unsuitable && lack.sentence.contains(words),
                        "{lack:?}"
                    )
                }
                (found, _) => unreachable!("{client} {query:?}: {found:?}"),
            }
        }
    });
}

#[test]
fn list_that_is_unreadable_too_long_unprotected_or_limited_names_no_release() {
    with_makers(async |makers| {
        let list = "https://api.github.com/repos/besu-eth/besu/releases?per_page=30";
        makers.put("https://github.com/page", "<html>");
        makers.put("https://github.com/long", vec![b' '; 17 << 20]);
        makers.put("http://github.com/plain", "[]");
        for (to, words) in [
            ("https://github.com/page", "unknown format"),
            ("https://github.com/long", "too large"),
            ("http://github.com/plain", "non-HTTPS"),
            ("https://localhost/", "certificate"),
            (list, "too many times"),
        ] {
            makers.redirect(list, to);
            let lack = find(&recipe("Besu"), NEWEST).await.unwrap_err();
            assert!(
                lack.kind == NoReleaseKind::Unreachable && lack.sentence.contains(words),
                "{to}: {lack:?}"
            );
        }
        makers.served().requests_left = 0;
        let earliest_ms = now_ms() + 1_799_000;
        let lack = find(&recipe("Besu"), NEWEST).await.unwrap_err();
        assert!(
            matches!(lack.kind, NoReleaseKind::Limited { until_ms } if until_ms >= earliest_ms),
            "{lack:?}"
        );
    });
}

// Shows: makers-proof
#[test]
fn changed_byte_other_key_missing_signature_or_plain_http_installs_nothing() {
    with_makers(async |makers| {
        let [key, other] = [(); 2].map(|()| TestKey::generate());
        let key_url = key_url(&key.fingerprint());
        makers.put(&key_url, key.public());
        let mut listed = signed_by("Lighthouse", &key);
        listed.maker.as_mut().unwrap().signature.as_mut().unwrap().checksums =
            Some("SHA256SUMS".into());
        // The kinds of proof: a signature, a signature with a digest, a digest, a signed list of
        // checksums.
        let recipes =
            [signed_by("Geth", &key), signed_by("Prysm", &key), recipe("Grandine"), listed];
        let urls =
            recipes.clone().map(|it| makers.publish_as(it, "v90.0.0", b"program", Some(&key)));
        let [geth, prysm, grandine, lighthouse] = &urls;
        let signature = format!("{prysm}.sig");
        let (release, name) = lighthouse.rsplit_once('/').unwrap();
        let list = format!("{release}/SHA256SUMS");
        let line = |program: &[u8]| {
            format!("{}  {name}\n", hex::encode(Sha256::digest(archive("top/lighthouse", program))))
        };
        let sign_list = |key: &TestKey, content: String| {
            makers.put(&format!("{list}.asc"), key.sign(content.as_bytes(), true));
            makers.put(&list, content);
        };
        let remove = |url: &str| drop(makers.served().pages.remove(url));
        let plain = |url: &str| {
            let page = makers.served().pages[url].clone();
            makers.served().pages.insert("http://github.com/plain".into(), page);
            makers.redirect(url, "http://github.com/plain");
        };
        // Client, fault, words of the error, and whether another try is useless.
        let faults: [(usize, &dyn Fn(), &str, bool); 25] = [
            (0, &|| makers.put(geth, archive("top/geth", b"prograM")), "doesn't match", false),
            (1, &|| makers.put(prysm, "prograM"), "doesn't match", false),
            (2, &|| makers.put(grandine, "prograM"), "doesn't match", false),
            (2, &|| remove(grandine), "status 404", true),
            (
                1,
                &|| makers.put(&signature, key.sign(b"an older program", false)),
                "doesn't match",
                true,
            ),
            (
                1,
                &|| makers.put(&signature, other.sign(b"program", false)),
                "isn't signed with the client team's",
                true,
            ),
            (1, &|| makers.put(&signature, ""), "unreadable", true),
            (1, &|| remove(&signature), "signature isn't available", true),
            (1, &|| remove(&key_url), "key isn't available", false),
            (
                1,
                &|| makers.put(&key_url, other.public()),
                "didn't return the client team's key",
                false,
            ),
            (
                1,
                &|| makers.put(&key_url, "<h1>Maintenance</h1>"),
                "didn't return the client team's key",
                false,
            ),
            (1, &|| makers.put(&key_url, vec![b'\n'; 2 << 20]), "too large", false),
            (1, &|| plain(prysm), "non-HTTPS", false),
            (1, &|| plain(&signature), "non-HTTPS", false),
            (1, &|| plain(&key_url), "non-HTTPS", false),
            (2, &|| plain(grandine), "non-HTTPS", false),
            (3, &|| plain(&list), "non-HTTPS", false),
            (3, &|| remove(&list), "checksum list isn't available", true),
            (3, &|| remove(&format!("{list}.asc")), "signature isn't available", true),
            (3, &|| makers.put(&list, line(b"program").repeat(2)), "doesn't match", true),
            (3, &|| makers.put(&list, vec![b'\n'; 2 << 20]), "too large", true),
            (
                3,
                &|| sign_list(&other, line(b"program")),
                "isn't signed with the client team's",
                true,
            ),
            (3, &|| sign_list(&key, line(b"another program")), "doesn't match", true),
            (
                3,
                &|| sign_list(&key, line(b"program").replace("v90", "v89")),
                "isn't in the client team's signed checksum list",
                true,
            ),
            (
                3,
                &|| sign_list(&key, [line(b"program"), line(b"prograM")].concat()),
                "signed list is ambiguous",
                true,
            ),
        ];
        let honest = makers.served().pages.clone();
        for (number, (client, fault, words, is_refused)) in faults.into_iter().enumerate() {
            let folder = makers.folder.join(number.to_string());
            makers.served().requests_left = 60;
            fault();
            let error = install(recipes[client].clone(), &folder).await.unwrap_err();
            assert!(error.cause.contains(words), "fault {number}: {error}");
            assert_eq!(error.is_refused, is_refused, "fault {number}");
            // The fault leaves nothing that blocks the honest file.
            makers.served().pages.clone_from(&honest);
            install(recipes[client].clone(), &folder).await.unwrap();
        }
        assert!(makers.served().requests.iter().all(|url| url.starts_with("https://")));
    });
}

#[test]
fn key_from_the_key_server_is_kept_until_a_new_subkey_signs() {
    with_makers(async |makers| {
        let key = TestKey::generate();
        let url = key_url(&key.fingerprint());
        for (tag, has_new_subkey, requests) in
            [("v90.0.0", false, 1), ("v90.0.1", false, 1), ("v90.0.2", true, 2)]
        {
            if has_new_subkey {
                key.add_subkey();
            }
            makers.put(&url, key.public());
            makers.publish("Reth", tag, b"program", Some(&key));
            install(signed_by("Reth", &key), &makers.folder).await.unwrap();
            assert_eq!(
                makers.served().requests.iter().filter(|it| **it == url).count(),
                requests,
                "{tag}"
            );
        }
    });
}

#[test]
fn test_start_names_missing_options_and_the_last_lines_of_a_failure() {
    with_makers(async |makers| {
        let key = TestKey::generate();
        makers.put(&key_url(&key.fingerprint()), key.public());
        let java = script("Teku")
            .replace("*--help", "*/programs/teku-*/lib/*' tech.pegasys.teku.Teku --help'");
        makers.publish("Java", "25.0.4+1", java.as_bytes(), Some(&key));
        let java = install(signed_by("Java", &key), &makers.folder).await.unwrap();
        let nimbus = script("Nimbus");
        let cases = [
            ("Teku", "not started".into(), "Starts"),
            ("Nimbus", nimbus.replace("--log-format", ""), "Starts"),
            (
                "Nimbus",
                nimbus.replace("--rest=", "").replace("--backfill", ""),
                r#"Lacks(["--backfill", "--rest"])"#,
            ),
            (
                "Nimbus",
                format!("{nimbus}echo GLIBC_2.38 not found >&2; exit 1"),
                "GLIBC_2.38 not found",
            ),
            ("Nimbus", "#!/no/such/loader".into(), "Nimbus doesn't start"),
            ("Nimbus", "#!/bin/sh\nexec yes".into(), "Nimbus doesn't start"),
        ];
        for (number, (client, program, words)) in cases.into_iter().enumerate() {
            makers.publish(client, &format!("90.0.{number}"), program.as_bytes(), None);
            let client = install(recipe(client), &makers.folder).await.unwrap();
            let trial = Trial {
                hearth: hearth(),
                folder: makers.folder.clone(),
                package: Package {
                    runtime: client.recipe.runtime.as_ref().map(|_| java.clone()),
                    client,
                },
                network: "hoodi".into(),
                short_history: false,
                added: Vec::new(),
                dropped: Vec::new(),
                hidden: Vec::new(),
            };
            let verdict: StartVerdict = trial.run().await;
            assert!(format!("{verdict:?}").contains(words), "case {number}: {verdict:?}");
            assert!(!makers.folder.join("trial").exists());
        }
    });
}
