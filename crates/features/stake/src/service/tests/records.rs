//! The advice about a record of money that can't be loaded.

use std::fs;

use hearth_files::state::{SHARED_PLAN, SHARED_STATE};

use super::members::Members;
use super::*;

/// Replaces a file with this content, or with a directory, which even root can't read as a file.
fn spoil(path: &Path, content: Option<&str>) {
    let _missing = fs::remove_file(path);
    match content {
        Some(content) => fs::write(path, content).unwrap(),
        None => fs::create_dir(path).unwrap(),
    }
}

#[tokio::test]
async fn unreadable_damaged_and_newer_records_each_get_their_own_advice_and_are_kept() {
    let mut all = Members::new(false).await;
    let node = &mut all.nodes[0];
    node.view().await;
    let [state, book] = [SHARED_STATE, STAKE].map(|name| node.folder.path.join(name));

    let intact = fs::read_to_string(&state).unwrap();
    let newer_state = intact.replace(r#""step":"trial""#, r#""step":"added_later""#);
    assert_ne!(newer_state, intact);
    let newer_book = r#"{"requests":[{"id":1,"action":"added_later"}]}"#;

    for (state_content, book_content, expected) in [
        (Some(&intact[..intact.len() / 2]), Some("{"), "is damaged"),
        (Some(""), Some(""), "is damaged"),
        (Some(&newer_state), Some(newer_book), "update Hearth"),
        (None, None, "it is not a file. The file may be intact"),
    ] {
        spoil(&state, state_content);
        spoil(&book, book_content);
        node.restart();

        let about_state = node.view().await.obstacle.unwrap().reason;
        let loaded = node.service.load_book(&mut *node.service.memory.lock().await).await;
        for advice in [about_state, loaded.unwrap_err().remedy] {
            assert!(advice.contains(expected) && !advice.contains("delete"), "{advice}");
        }
        assert_eq!(fs::read_to_string(&state).ok().as_deref(), state_content);
    }
}

#[tokio::test]
async fn plan_from_a_newer_version_asks_for_an_update_and_is_kept() {
    let mut all = Members::new(false).await;
    let node = &mut all.nodes[0];
    node.view().await;
    let (plan, newer) = (node.folder.path.join(SHARED_PLAN), r#"{"plan":{"version":99}}"#);
    spoil(&plan, Some(newer));
    node.restart();

    let advice = node.view().await.obstacle.unwrap().reason;
    assert!(advice.contains("update Hearth"), "{advice}");
    assert_eq!(fs::read_to_string(plan).unwrap(), newer);
}
