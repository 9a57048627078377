use super::RemovalStep::{InClient, Removed, StartClient, StopClient};
use super::*;

const ADDRESS: &str = "http://127.0.0.1:7500";

/// Records the calls. Once the keys are deleted, each check moves on to the next of `later`.
#[derive(Default)]
struct Steps {
    view: OldClientView,
    later: Vec<RemovalStep>,
    calls: Vec<String>,
}

impl Steps {
    fn connected(later: &[RemovalStep]) -> Self {
        let view = OldClientView { address: Some(ADDRESS.to_owned()), ..OldClientView::default() };
        Self { view, later: later.to_vec(), calls: Vec::new() }
    }

    fn call(&mut self, name: &str) -> anyhow::Result<()> {
        self.calls.push(name.to_owned());
        Ok(())
    }
}

impl OldClientSteps for Steps {
    fn find(&mut self) -> anyhow::Result<(Vec<FoundClient>, String)> {
        let token_file = Some("/wallet/auth-token".to_owned());
        let found = FoundClient { program: "Prysm".into(), address: ADDRESS.into(), token_file };
        Ok((vec![found], String::new()))
    }

    fn connect(&mut self, access: OldClientAccess) -> anyhow::Result<()> {
        let file = PathBuf::from(access.token_file.unwrap());
        self.call(&format!("{} {}", access.address, file.file_name().unwrap().display()))
    }

    fn copy(&mut self, _: &Path, _: &Secret) -> anyhow::Result<()> {
        self.view.has_copy = true;
        self.call("copy")
    }

    fn block_ahead(&mut self) -> anyhow::Result<Option<String>> {
        self.call("blocks").map(|()| None)
    }

    fn delete(&mut self) -> anyhow::Result<()> {
        self.view.can_put_back = true;
        self.call("delete")
    }

    fn confirm_stopped(&mut self) -> anyhow::Result<()> {
        self.call("stopped")
    }

    fn state_gone(&mut self) -> anyhow::Result<()> {
        self.view.step = Removed;
        self.call("statement")
    }

    fn check(&mut self) -> anyhow::Result<OldClientView> {
        if self.view.can_put_back && !self.later.is_empty() {
            self.view.step = self.later.remove(0);
        }
        Ok(self.view.clone())
    }

    fn put_back(&mut self, _: &Path, _: &Secret) -> anyhow::Result<()> {
        self.call("put back")
    }
}

fn options(folder: &Path) -> OldClientArguments {
    let file = folder.join("password");
    std::fs::write(&file, "seven kettles near the harbor").unwrap();
    OldClientArguments {
        key_copy_dir: Some(folder.join("copy")),
        key_copy_password_file: Some(file),
        ..OldClientArguments::default()
    }
}

#[test]
fn only_the_removal_or_the_statement_ends_the_dialog_well() {
    let restart = [StopClient, StartClient, Removed];
    for (mut steps, typed, calls, is_removed) in [
        (Steps::connected(&restart), vec!["", "", ""], "copy blocks delete stopped", true),
        (Steps::connected(&restart), vec!["", PUT_BACK, ""], "copy blocks delete put back", false),
        (Steps::connected(&restart), vec![PUT_BACK], "copy", false),
        (Steps::default(), vec!["", "keys removed", "continue anyway"], "copy blocks", false),
        (Steps::default(), vec![STATEMENT], "copy blocks statement", true),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let mut answers = typed.iter();
        let ask = &mut |_: &str| answers.next().map(|answer| format!("{answer}\n"));
        let view = steps.view.clone();
        let ended =
            Dialog { options: &options(folder.path()), steps: &mut steps, ask }.remove(view);
        assert_eq!(
            (steps.calls.join(" ").as_str(), ended.is_ok()),
            (calls, is_removed),
            "{typed:?}"
        );
    }
}

#[test]
fn found_token_only_goes_to_the_found_address_once_that_is_confirmed() {
    for (typed, calls) in [
        (vec![], ""),
        (vec![NO_API], ""),
        (vec!["", ""], "http://127.0.0.1:7500 auth-token"),
        (vec!["http://nas:7500", "other-token"], "http://nas:7500 other-token"),
    ] {
        let mut answers = typed.iter();
        let ask = &mut |question: &str| {
            assert!(!question.contains("auth-token") || typed[0].is_empty(), "{question}");
            answers.next().map(|answer| format!("{answer}\n"))
        };
        let mut steps = Steps::default();
        let options = &OldClientArguments::default();
        let _ended = Dialog { options, steps: &mut steps, ask }.connect();
        assert_eq!(steps.calls.join(" "), calls);
    }
}

#[test]
fn script_fails_unless_the_keys_are_seen_to_be_gone() {
    let folder = tempfile::tempdir().unwrap();
    let with_copy = || options(folder.path());
    for (options, mut steps, calls, is_removed) in [
        (with_copy(), Steps::connected(&[StopClient, Removed]), "copy blocks delete stopped", true),
        (with_copy(), Steps::connected(&[InClient]), "copy blocks delete", false),
        (
            with_copy(),
            Steps::connected(&[StopClient, InClient]),
            "copy blocks delete stopped",
            false,
        ),
        (OldClientArguments::default(), Steps::connected(&[Removed]), "", false),
        (OldClientArguments::default(), Steps::default(), "", false),
    ] {
        let view = steps.view.clone();
        let ended = options.remove_unattended(&mut steps, view);
        assert_eq!((steps.calls.join(" ").as_str(), ended.is_ok()), (calls, is_removed));
    }
}
