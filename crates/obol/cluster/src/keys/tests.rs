//! Folders as people and validator clients leave them.

use std::fs;

use hearth_signer::keystore::seal_text;
use hearth_signer::keystore::{Cost, Password, encrypt};

use super::*;

fn put(folder: &Path, name: &str, key: &SecretKey, password: &Password) {
    let json = encrypt(key, password, Cost::Insecure, &mut rand::rng()).unwrap();
    fs::write(folder.join(name), json).unwrap();
}

#[test]
fn keystores_open_with_any_password_in_the_folder() {
    let home = tempfile::tempdir().unwrap();
    let below = home.path().join("more");
    fs::create_dir(&below).unwrap();
    let first = SecretKey::generate(&mut rand::rng());
    let second = SecretKey::generate(&mut rand::rng());
    put(home.path(), "keystore-0.json", &first, &Password::new("one"));
    put(&below, "keystore-1.json", &second, &Password::new("two"));
    fs::write(home.path().join("keystore-0.txt"), "one\n").unwrap();
    fs::write(home.path().join("passwords.txt"), "two").unwrap();
    fs::write(home.path().join("deposit-data.json"), "[]").unwrap();
    let keys = read_keys(home.path(), KeyOrder::Any, &mut |_, _| true).unwrap().keys;
    let public: Vec<_> = keys.iter().map(SecretKey::public_key).collect();
    assert_eq!(public, [first.public_key(), second.public_key()]);
}

#[test]
fn typed_password_needs_no_file() {
    let home = tempfile::tempdir().unwrap();
    for (name, password) in [("keystore-0.json", "one"), ("keystore-1", "two")] {
        put(home.path(), name, &SecretKey::generate(&mut rand::rng()), &Password::new(password));
    }
    fs::write(home.path().join("keystore-0.txt"), "one").unwrap();
    let read = |typed: Option<&Secret>| {
        read_keys_with(typed, home.path(), KeyOrder::Any, &mut |_, _| true)
    };
    assert_eq!(read(Some(&Secret::from("two"))).unwrap().keys.len(), 2);
    for typed in [None, Some(&Secret::from("three"))] {
        assert!(matches!(read(typed), Err(KeysError::NoPassword { .. })));
    }
}

#[test]
fn missing_keystores_and_passwords_are_reported() {
    let home = tempfile::tempdir().unwrap();
    let any = |folder: &Path| read_keys(folder, KeyOrder::Any, &mut |_, _| true);
    assert!(matches!(any(home.path()), Err(KeysError::None { .. })));
    assert!(matches!(any(&home.path().join("absent")), Err(KeysError::Unreadable { .. })));
    put(
        home.path(),
        "keystore-0.json",
        &SecretKey::generate(&mut rand::rng()),
        &Password::new("one"),
    );
    fs::write(home.path().join("keystore-0.txt"), "other").unwrap();
    assert!(matches!(any(home.path()), Err(KeysError::NoPassword { .. })));
    fs::write(home.path().join("keystore-0.json"), "{").unwrap();
    assert!(
        matches!(any(home.path()), Err(KeysError::Keystore { .. })),
        "a damaged keystore is not skipped"
    );
}

#[test]
fn numbered_keystores_are_read_in_numeric_order() {
    let home = tempfile::tempdir().unwrap();
    let keys: Vec<_> = (0..12).map(|_| SecretKey::generate(&mut rand::rng())).collect();
    for (number, key) in keys.iter().enumerate() {
        put(home.path(), &format!("keystore-{number}.json"), key, &Password::new("all"));
    }
    fs::write(home.path().join("all.txt"), "all").unwrap();
    let in_order = || read_keys(home.path(), KeyOrder::Numbered, &mut |_, _| true);
    let public = |keys: &[SecretKey]| keys.iter().map(SecretKey::public_key).collect::<Vec<_>>();
    assert_eq!(public(&in_order().unwrap().keys), public(&keys), "ten comes after nine");

    fs::rename(home.path().join("keystore-3.json"), home.path().join("keystore-30.json")).unwrap();
    let gap = in_order().unwrap_err();
    assert!(matches!(&gap, KeysError::NotNumbered { keystores: 12, .. }), "{gap}");
    assert!(gap.to_string().contains("keystore-3.json is missing"), "{gap}");
}

#[test]
fn keystore_names_are_flexible_and_copies_are_skipped() {
    let keys: Vec<_> = (0..3).map(|_| SecretKey::generate(&mut rand::rng())).collect();
    type Change = fn(&Path);
    let cases: [(&str, Change, usize, &str); 11] = [
        ("as programs write it", |_| {}, 2, ""),
        ("capitals", |f| moved(f, "KEYSTORE-1.JSON"), 2, ""),
        ("a second ending", |f| moved(f, "keystore-1.json.txt"), 2, ""),
        ("a name without an ending", |f| moved(f, "keystore-1"), 2, ""),
        (
            "a copy of the same key",
            |f| copied(f, "keystore-1.json", "keystore-1 (1).json"),
            2,
            "keystore-1 (1).json",
        ),
        ("a copy by name of another key", |f| copied(f, "third", "keystore-1 (1).json"), 3, ""),
        (
            "half a copy",
            |f| fs::write(f.join("keystore-1.json~"), "{").unwrap(),
            2,
            "keystore-1.json~",
        ),
        (
            "a file of macOS",
            |f| fs::write(f.join("._keystore-1.json"), "Mac").unwrap(),
            2,
            "._keystore-1.json",
        ),
        (
            "a damaged one with another ending",
            |f| fs::write(f.join("keystore-2.old"), "{").unwrap(),
            2,
            "keystore-2.old",
        ),
        ("a file in the trash", |f| add_trash(f), 2, ""),
        (
            "a text in UTF-16",
            |f| {
                let text = fs::read_to_string(f.join("keystore-1.json")).unwrap();
                let units = format!("\u{feff}{text}")
                    .encode_utf16()
                    .flat_map(u16::to_le_bytes)
                    .collect::<Vec<u8>>();
                fs::write(f.join("keystore-1.json"), units).unwrap();
            },
            2,
            "",
        ),
    ];
    for (name, change, count, left_out) in cases {
        let home = tempfile::tempdir().unwrap();
        for (file, key) in ["keystore-0.json", "keystore-1.json", "third"].into_iter().zip(&keys) {
            put(home.path(), file, key, &Password::new("all"));
        }
        fs::write(home.path().join("all.txt"), "all").unwrap();
        change(home.path());
        let read = read_keys(home.path(), KeyOrder::Any, &mut |_, _| true).unwrap();
        assert_eq!(read.keys.len(), count, "{name}: {:?}", read.left_out);
        assert_eq!(
            read.left_out.len(),
            usize::from(!left_out.is_empty()),
            "{name}: {:?}",
            read.left_out
        );
        assert!(read.left_out.concat().contains(left_out), "{name}: {:?}", read.left_out);
    }
}

#[test]
fn keystore_of_another_validator_is_never_skipped_as_a_copy() {
    let home = tempfile::tempdir().unwrap();
    for (name, password) in [("keystore.json", "one"), ("keystore batch2.json", "two")] {
        put(home.path(), name, &SecretKey::generate(&mut rand::rng()), &Password::new(password));
    }
    fs::write(home.path().join("password.txt"), "one").unwrap();
    let refused = read_keys(home.path(), KeyOrder::Any, &mut |_, _| true).unwrap_err();
    assert!(refused.to_string().contains("keystore batch2.json"), "{refused}");

    let path = home.path().join("keystore batch2.json");
    fs::write(&path, fs::read_to_string(&path).unwrap().replace("kdf", "damaged")).unwrap();
    let refused = read_keys(home.path(), KeyOrder::Any, &mut |_, _| true).unwrap_err();
    assert!(refused.to_string().contains("keystore batch2.json"), "{refused}");
}

fn moved(folder: &Path, name: &str) {
    fs::rename(folder.join("keystore-1.json"), folder.join(name)).unwrap();
}

fn copied(folder: &Path, from: &str, to: &str) {
    fs::copy(folder.join(from), folder.join(to)).unwrap();
}

fn add_trash(folder: &Path) {
    fs::create_dir(folder.join(".Trash-1000")).unwrap();
    copied(folder, "third", ".Trash-1000/keystore-7.json");
}

#[cfg(unix)]
#[test]
fn links_are_followed_and_broken_links_are_reported() {
    let home = tempfile::tempdir().unwrap();
    let folder = home.path().join("keys");
    fs::create_dir(&folder).unwrap();
    put(home.path(), "elsewhere", &SecretKey::generate(&mut rand::rng()), &Password::new("one"));
    fs::write(folder.join("password.txt"), "one").unwrap();
    std::os::unix::fs::symlink("../elsewhere", folder.join("keystore-0.json")).unwrap();
    std::os::unix::fs::symlink("..", folder.join("up")).unwrap();
    let read = read_keys(&folder, KeyOrder::Any, &mut |_, _| true).unwrap();
    assert_eq!((read.keys.len(), read.left_out.len()), (1, 1), "{:?}", read.left_out);
    std::os::unix::fs::symlink("nowhere", folder.join("keystore-1.json")).unwrap();
    let refused = read_keys(&folder, KeyOrder::Any, &mut |_, _| true).unwrap_err();
    assert!(refused.to_string().contains("keystore-1.json"), "{refused}");
}

#[test]
fn opening_can_be_stopped() {
    let home = tempfile::tempdir().unwrap();
    put(
        home.path(),
        "keystore-0.json",
        &SecretKey::generate(&mut rand::rng()),
        &Password::new("one"),
    );
    fs::write(home.path().join("keystore-0.txt"), "one").unwrap();
    let stopped = read_keys(home.path(), KeyOrder::Any, &mut |_, _| false);
    assert!(matches!(stopped, Err(KeysError::Interrupted)));
}

/// Writes two keys in the layout of a client. `{}` in a path or a YAML file stands for the number
/// of the key.
fn lay_out(
    home: &Path,
    keys: &[SecretKey],
    (keystore, password): (&str, &str),
    others: &[(&str, &str)],
) {
    for (number, key) in keys.iter().enumerate() {
        let words = format!("it's word {number}");
        let json = encrypt(key, &Password::new(&words), Cost::Insecure, &mut rand::rng()).unwrap();
        for (path, text) in [(keystore, json.as_str()), (password, &words)].iter().chain(others) {
            if !path.is_empty() {
                let path = home.join(path.replace("{}", &number.to_string()));
                fs::create_dir_all(path.parent().unwrap()).unwrap();
                let is_yaml =
                    path.extension().is_some_and(|ending| ending == "yml" || ending == "yaml");
                let text = if is_yaml {
                    text.replace("{}", &number.to_string())
                } else {
                    (*text).to_owned()
                };
                fs::write(path, text).unwrap();
            }
        }
    }
}

#[test]
fn folders_of_validator_clients_open_as_they_are() {
    let keys: Vec<_> = (0..2).map(|_| SecretKey::generate(&mut rand::rng())).collect();
    let definitions = "---\n- enabled: true\n  type: local_keystore\n  voting_keystore_path: /old/validators/0x0/keystore-m.json\n  \
        voting_keystore_password: 'it''s word 0'\n- voting_keystore_password: it's word 1\r\n  \
        voting_keystore_path: \"C:\\\\old\\\\0x1\\\\keystore-m.json\"\n- type: web3signer\n";
    let lighthouse = ("validators/0x{}/voting-keystore.json", "secrets/0x{}");
    let teku = ("keys/validator_{}.json", "passwords/validator_{}.txt");
    type Case<'a> = (&'a str, (&'a str, &'a str), &'a [(&'a str, &'a str)], &'a str);
    let dappnode = "type: \"file-keystore\"\nkeyType: \"BLS\"\nkeystoreFile: \"0x{}.json\"\nkeystorePasswordFile: \"0x{}.password\"\n";
    let container = "type: file-keystore\r\nkeystoreFile: /data/keys/{}.key # first\r\nkeystorePasswordFile: '/data/keys/p{}.x'\r\n";
    let documents = "---\nkeystoreFile: ../k/0.json\nkeystorePasswordFile: ../p/a0\n---\nkeystoreFile: ../k/1.json\n\
        keystorePasswordFile: ../p/a1\n---\ntype: hashicorp\n---\nkeyType: SECP256K1\nkeystoreFile: wallet.json\n";
    let by_path = "- voting_keystore_path: /old/0x0/k.json\n  voting_keystore_password_path: /old/p/a0.x\n\
        - voting_keystore_path: /old/0x1/k.json\n  voting_keystore_password: ~\n  voting_keystore_password_path: /old/p/a1.x\n";
    let key_cache = r#"{"crypto":{"kdf":{},"checksum":{},"cipher":{}},"uuids":[]}"#;
    let cases: [Case<'_>; 16] = [
        (
            "Lighthouse that has run",
            lighthouse,
            &[
                ("validators/validator_key_cache.json", key_cache),
                ("validators/validator_key_cache (1).json", key_cache),
                ("validators/.validator_key_cache.json.tmp", key_cache),
                ("validators/slashing_protection.sqlite", ""),
                ("validators/api-token.txt", "token"),
                ("validators/logs/validator.log", ""),
            ],
            "",
        ),
        (
            "Teku that has run",
            teku,
            &[
                ("keys/keystore-{}.lock", "1"),
                ("validator_keystore.p12", "0"),
                ("validator/key-manager/validator-api-bearer", "token"),
                ("validator/slashprotection/a{}.yml", "---\nlastSignedBlockSlot: 70\n"),
            ],
            "",
        ),
        ("keystores named like a cache", ("key-cache-{}.json", "key-cache-{}.txt"), &[], ""),
        ("backup of Dappnode", ("0x{}.json", "0x{}.password"), &[("0x{}.yaml", dappnode)], ""),
        ("Web3Signer in a container", ("{}.key", "p{}.x"), &[("keystore-{}.yml", container)], ""),
        (
            "Web3Signer, one file",
            ("k/{}.json", "p/a{}"),
            &[("config/all.yaml", documents)],
            "signer holds: 1",
        ),
        (
            "Lighthouse, named passwords",
            ("0x{}/k.json", "p/a{}.x"),
            &[("validator_definitions.yml", by_path)],
            "",
        ),
        (
            "Lighthouse, one keystore elsewhere",
            lighthouse,
            &[(
                "validators/validator_definitions.yml",
                "---\n- voting_keystore_path: /media/stick/keystore.json\n",
            )],
            "another folder: /media/stick/keystore.json",
        ),
        ("Lighthouse", lighthouse, &[("validators/0x{}/voting-keystore.json.lock", "")], ""),
        (
            "Lighthouse, with a withdrawal key",
            lighthouse,
            &[("validators/0x0/withdrawal-keystore.json", "{}")],
            "withdrawal",
        ),
        (
            "Lighthouse, imported",
            ("validators/0x{}/keystore-m.json", ""),
            &[("validators/validator_definitions.yml", definitions)],
            "remote signer",
        ),
        ("Teku", teku, &[("keys/validator_{}.json.lock", "")], ""),
        ("Teku, one cut off", teku, &[("keys/validator_7.json", "{\"cry")], "validator_7.json"),
        (
            "Nimbus",
            ("validators/0x{}/keystore.json", "secrets/0x{}"),
            &[("validators/0x9/remote_keystore.json", "{}")],
            "remote signer",
        ),
        (
            "Lodestar",
            ("keystores/0x{}/voting-keystore.json", "secrets/0x{}"),
            &[("cache/local_keystores.cache", "{}")],
            "",
        ),
        ("too deep", teku, &[("1/2/3/4/5/6/7/8/9/keystore.json", "")], "not searched"),
    ];
    for (client, layout, others, left_out) in cases {
        let home = tempfile::tempdir().unwrap();
        lay_out(home.path(), &keys, layout, others);
        let read = read_keys(home.path(), KeyOrder::Any, &mut |_, _| true).expect(client);
        assert!(
            read.keys.iter().map(SecretKey::public_key).eq(keys.iter().map(SecretKey::public_key)),
            "{client}"
        );
        assert_eq!(
            read.left_out.len(),
            usize::from(!left_out.is_empty()),
            "{client}: {:?}",
            read.left_out
        );
        assert!(read.left_out.concat().contains(left_out), "{client}: {:?}", read.left_out);

        let found = Found::in_folder(home.path(), KeyOrder::Any).unwrap();
        let passwords = Passwords::read(&found, Some(&Secret::from("typed")));
        let second = home
            .path()
            .join(layout.0.replace("{}", "1").replace('/', std::path::MAIN_SEPARATOR_STR));
        assert_eq!(
            passwords.for_keystore(&second).next().unwrap().reveal(),
            "it's word 1",
            "{client}: first try"
        );
    }
}

#[test]
fn damaged_keystore_of_any_client_is_an_error() {
    for name in ["voting-keystore.json", "keystore.json", "all-accounts.keystore.json"] {
        let home = tempfile::tempdir().unwrap();
        lay_out(
            home.path(),
            &[SecretKey::generate(&mut rand::rng())],
            ("a.json", "a.txt"),
            &[(name, "{\"cry")],
        );
        let refused = read_keys(home.path(), KeyOrder::Any, &mut |_, _| true).unwrap_err();
        assert!(refused.to_string().contains(name), "{refused}");
    }
}

#[test]
fn wallet_of_prysm_gives_all_its_keys() {
    let home = tempfile::tempdir().unwrap();
    let one = format!("{}AAE=", "A".repeat(40));
    let content =
        serde_json::json!({ "private_keys": [one, one.replace("E=", "I=")], "public_keys": [] })
            .to_string();
    let crypto =
        seal_text(content.as_bytes(), &Password::new("wallet"), Cost::Insecure, &mut rand::rng())
            .unwrap();
    fs::write(
        home.path().join("all-accounts.keystore.json"),
        serde_json::json!({ "crypto": crypto }).to_string(),
    )
    .unwrap();
    let key = |last: u8| {
        SecretKey::from_bytes(&std::array::from_fn(|at| if at == 31 { last } else { 0 })).unwrap()
    };
    // The wallet was made from this one.
    put(home.path(), "keystore-m.json", &key(2), &Password::new("wallet"));
    let read =
        read_keys_with(Some(&Secret::from("wallet")), home.path(), KeyOrder::Any, &mut |_, _| true)
            .unwrap();
    assert!(
        read.keys.iter().map(SecretKey::public_key).eq([1, 2].map(|last| key(last).public_key()))
    );

    let chosen = [validator_of(&key(2))];
    let read =
        read_chosen_keys(Some(&"wallet".into()), home.path(), &chosen, &mut |_, _| true).unwrap();
    assert_eq!((read.validators(), read.others), (chosen.to_vec(), vec![validator_of(&key(1))]));
}

#[test]
fn exactly_the_chosen_keys_are_opened_in_their_order() {
    let home = tempfile::tempdir().unwrap();
    let keys = [1, 2, 3, 4].map(|byte| SecretKey::from_bytes(&[byte; 32]).unwrap());
    for (number, password) in ["all", "all", "forgotten"].into_iter().enumerate() {
        put(
            home.path(),
            &format!("keystore-{number}.json"),
            &keys[number],
            &Password::new(password),
        );
    }

    let [first, second, closed, absent] = keys.each_ref().map(validator_of);
    for (chosen, expected) in [
        (vec![second], Some(vec![second])),
        (vec![second, first, second], Some(vec![second, first])),
        (vec![first, closed], None),
        (vec![first, absent], None),
        (vec![absent], None),
    ] {
        let read = read_chosen_keys(Some(&"all".into()), home.path(), &chosen, &mut |_, _| true);
        assert_eq!(read.ok().map(|read| read.validators()), expected, "{chosen:?}");
    }
}

#[test]
fn key_in_several_files_counts_once() {
    let keys: Vec<_> = (0..2).map(|_| SecretKey::generate(&mut rand::rng())).collect();
    for (case, again, password) in [
        ("the deposit tool ran twice", "keystore-m_0-171.json", "all"),
        ("a client has imported it", "client/voting-keystore.json", "all"),
        ("its first password is forgotten", "keystore-m_0-169.json", "forgotten"),
    ] {
        let home = tempfile::tempdir().unwrap();
        fs::create_dir(home.path().join("client")).unwrap();
        fs::write(home.path().join("password.txt"), "all").unwrap();
        put(home.path(), "keystore-m_0-170.json", &keys[0], &Password::new("all"));
        put(home.path(), "keystore-m_1-171.json", &keys[1], &Password::new("all"));
        put(home.path(), again, &keys[0], &Password::new(password));

        let mut is_within_limit = |_, total: u64| total == 2;
        let read = read_keys(home.path(), KeyOrder::Any, &mut is_within_limit).expect(case);
        assert_eq!(read.validators(), Vec::from_iter(keys.iter().map(validator_of)), "{case}");
        for file in ["keystore-m_0-170.json", again.trim_start_matches("client/")] {
            assert!(read.left_out.concat().contains(file), "{case}: {:?}", read.left_out);
        }
    }
}

#[test]
fn repeated_key_is_refused_without_any_password_or_with_two_addresses() {
    let home = tempfile::tempdir().unwrap();
    let key = SecretKey::generate(&mut rand::rng());
    for name in ["keystore-0.json", "keystore-1.json"] {
        put(home.path(), name, &key, &Password::new("all"));
    }

    let read = |typed: &str, order| {
        read_keys_with(Some(&typed.into()), home.path(), order, &mut |_, _| true)
    };
    assert!(matches!(read("other", KeyOrder::Any), Err(KeysError::NoPassword { .. })));
    assert!(matches!(read("all", KeyOrder::Numbered), Err(KeysError::SameKey { .. })));
}

#[test]
fn refusal_of_a_folder_keeps_its_reasons() {
    for (keystore, other, reason) in [
        ("", ("remote_keystore.json", "{}"), "remote signer"),
        ("", ("validator_0.json", "{\"cry"), "validator_0.json"),
        ("", ("a.yaml", "keystoreFile: /stick/a.json"), "/stick/a.json"),
        ("", ("a.yaml", "type: file-raw\nprivateKey: SECRET"), "without a keystore"),
        ("", ("a.yaml", "a:\n  b: 1\n password: SECRET"), "isn't valid YAML (line 3)"),
        (
            "a.json",
            ("a.yaml", "keystoreFile: a.json\nkeystorePasswordFile: ../outside"),
            "folder: ../outside",
        ),
    ] {
        let home = tempfile::tempdir().unwrap();
        let folder = home.path().join("keys");
        fs::write(home.path().join("outside"), "it's word 0").unwrap();
        lay_out(&folder, &[SecretKey::generate(&mut rand::rng())], (keystore, ""), &[other]);

        let refused = read_keys(&folder, KeyOrder::Any, &mut |_, _| true).unwrap_err().to_string();
        assert!(refused.contains(reason) && !refused.contains("SECRET"), "{refused}");
    }
}

#[test]
fn disabled_validator_is_taken_with_a_warning_or_left_out_with_its_reason() {
    let keys: Vec<_> = (0..2).map(|_| SecretKey::generate(&mut rand::rng())).collect();
    // Numbers of keys, of warnings, and of files that are left out.
    for (enabled, password, order, expected) in [
        (true, "it's word 0", KeyOrder::Any, Some((2, 0, 0))),
        (false, "it's word 0", KeyOrder::Any, Some((2, 1, 0))),
        (false, "~", KeyOrder::Any, Some((1, 0, 1))),
        (true, "~", KeyOrder::Any, None),
        (false, "~", KeyOrder::Numbered, None),
    ] {
        let home = tempfile::tempdir().unwrap();
        let settings = format!(
            "---\n- enabled: {enabled}\n  voting_keystore_path: keystore-0.json\n  voting_keystore_password: {password}\n\
             - enabled: true\n  voting_keystore_path: keystore-1.json\n  voting_keystore_password: it's word 1\n"
        );
        lay_out(
            home.path(),
            &keys,
            ("keystore-{}.json", ""),
            &[("validator_definitions.yml", &settings)],
        );

        let read = read_keys(home.path(), order, &mut |_, _| true).ok();
        let counts =
            read.as_ref().map(|read| (read.keys.len(), read.warnings.len(), read.left_out.len()));
        assert_eq!(counts, expected, "{enabled}, {password}, {order:?}");
        for sentence in read.iter().flat_map(|read| read.warnings.iter().chain(&read.left_out)) {
            assert!(sentence.contains("keystore-0.json is disabled"), "{sentence}");
        }
    }
}
