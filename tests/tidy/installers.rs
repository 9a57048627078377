//! Setup of "always on" with administrator rights never runs files that the user's programs can
//! change. The installer for Windows turns crash reports off.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test may fail")]

use std::fs;

use hearth_tests::workspace;

fn text(name: &str) -> String {
    fs::read_to_string(workspace().join("installers").join(name)).unwrap()
}

// Shows: always-on-files
#[test]
fn windows_commands_with_admin_rights_run_no_user_file() {
    let script = text("windows/always-on.ps1");
    let texts: Vec<&str> =
        script.split("= @'\n").skip(1).map(|rest| rest.split("\n'@").next().unwrap()).collect();
    assert_eq!(texts.len(), 2, "one to turn it on, one to turn it off: {texts:?}");
    for text in texts {
        // The scheduled task runs with the rights of its user.
        assert!(text.contains("-RunLevel Limited") || !text.contains("$asUser"), "{text}");
        for line in text.lines().filter(|line| !line.starts_with("$asUser = '")) {
            for file in ["& ", ".ps1", "hearth.exe", "LOCALAPPDATA", "Invoke-", "Start-Process"] {
                assert!(!line.contains(file), "{line}");
            }
        }
        // Windows passes at most 2,048 characters, and a double quote would end the text.
        assert!(text.len() < 1_500 && !text.contains('"'), "{text}");
        assert!(text.lines().nth(1).unwrap().starts_with("$env:PSModulePath = $PSHOME"), "{text}");
    }
}

#[test]
#[ignore = "needs PowerShell. The release workflow runs the same script"]
fn paths_with_quotes_and_dollars_reach_the_administrator_as_data() {
    let script = workspace().join("installers/windows/try-paths.ps1");
    let mut powershell = std::process::Command::new("pwsh");
    powershell.args(["-NoProfile", "-File"]).arg(script).env("POWERSHELL_TELEMETRY_OPTOUT", "1");
    let output = powershell.output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn windows_script_refuses_admin_rights_before_any_change() {
    let script = text("windows/always-on.ps1");
    let (before, after) = script
        .split_once("IsInRole([Security.Principal.WindowsBuiltInRole]::Administrator)")
        .unwrap();
    assert!(after.trim_start_matches([')', ' ', '{', '\n']).starts_with("throw "), "{after}");
    assert!(
        !before.contains("RunAs") && after.matches("RunAs").count() == 1,
        "one question to the system"
    );
    assert!(!script.contains("-RunLevel Highest"));
}

#[test]
fn windows_script_runs_with_the_usual_policy_and_its_task_is_valid() {
    // Windows runs no scripts unless the command line permits it.
    let commands = [text("README.md"), text("windows/always-on.ps1")].map(|text| {
        let lines = text.lines().filter(|line| line.contains(r#"\Hearth\always-on.ps1" "#));
        lines.map(|line| line.trim_start_matches(['#', ' ']).to_owned()).collect::<Vec<_>>()
    });
    assert!(commands.iter().all(|found| !found.is_empty()));
    for command in commands.concat() {
        assert!(command.starts_with("powershell -ExecutionPolicy Bypass -File "), "{command}");
    }
    // Source: task schema, `RestartType`. The number is an unsignedByte.
    let script = text("windows/always-on.ps1");
    let count = script.split("RestartCount = ").nth(1).unwrap().split(';').next().unwrap();
    assert!(count.parse::<u8>().is_ok(), "{count}");
}

// Shows: no-core-dump
#[test]
fn windows_sends_no_crash_report_of_the_node() {
    // Source: Windows Error Reporting, `WerAddExcludedApplication`, which sets the same value.
    let key = r#"NO_CRASH_REPORTS "Software\Microsoft\Windows\Windows Error Reporting\ExcludedApplications""#;
    let script = text("windows/hearth.nsi");
    let (install, uninstall) = script.split_once("Section \"Uninstall\"").unwrap();
    assert!(
        install.contains(key)
            && install.contains(r#"WriteRegDWORD HKCU "${NO_CRASH_REPORTS}" "hearth.exe" 1"#)
    );
    assert!(uninstall.contains(r#"DeleteRegValue HKCU "${NO_CRASH_REPORTS}" "hearth.exe""#));
}

#[test]
fn update_on_windows_starts_the_always_on_node() {
    assert!(text("windows/always-on.ps1").contains("RegisterTask('Hearth node'"));
    let script = text("windows/hearth.nsi");
    let update = script.split("Section \"Uninstall\"").next().unwrap();
    let files = update.find(r#"File /r "*.*""#);
    let start = update.find(r#"schtasks.exe /Run /TN "Hearth node""#);
    // The task starts at boot only, and the installer has stopped its node.
    assert!(files.is_some() && files < start, "{update}");
}

#[test]
fn removal_on_windows_stops_a_node_that_has_just_started() {
    let script = text("windows/hearth.nsi");
    let removal = script.split("Section \"Uninstall\"").nth(1).unwrap();
    let repeated = removal.split("${DoWhile}").nth(1).unwrap().split("${Loop}").next().unwrap();
    let stop = r#"hearth.exe" stop --yes"#;
    let delete = r#"Delete "$INSTDIR\hearth.exe""#;
    assert!(repeated.find(stop) < repeated.find(delete) && repeated.contains(stop), "{repeated}");
}

#[test]
fn removal_on_windows_stops_the_clients_and_deletes_their_data_only_after_a_yes() {
    let script = text("windows/hearth.nsi");
    assert!(script.contains(r#"!define CLIENTS "${DATA_FOLDER}\clients.json""#));
    let removal = script.split("Section \"Uninstall\"").nth(1).unwrap();
    let steps = [
        r#"StrCpy $2 "stop""#,
        // Enter and a silent removal both answer no, which skips the next line.
        "MessageBox MB_YESNO|MB_ICONQUESTION|MB_DEFBUTTON2",
        "/SD IDNO IDNO +2\n    StrCpy $2 \"remove\"",
        r#"hearth.exe" clients $2 --yes --data-dir "${DATA_FOLDER}""#,
        r#"Delete "$INSTDIR\hearth.exe""#,
    ];
    let places = steps.map(|step| removal.find(step).unwrap_or_else(|| panic!("missing: {step}")));
    assert!(places.is_sorted() && removal.matches("StrCpy $2").count() == 2, "{removal}");
}

#[test]
fn removal_on_windows_deletes_the_startup_entry_of_this_installation_only() {
    let script = text("windows/hearth.nsi");
    assert!(script.contains(r#"RUN_KEY "Software\Microsoft\Windows\CurrentVersion\Run""#));
    let removal = script.split("Section \"Uninstall\"").nth(1).unwrap();
    let steps = [
        r#"DeleteRegValue HKCU "${RUN_KEY}" "Hearth""#,
        // A 32-bit installer would otherwise see different keys than the app.
        "SetRegView 64",
        r#"ReadRegStr $0 HKLM "${RUN_KEY}" "Hearth""#,
        r#"${If} $0 == '"$INSTDIR\hearth-app.exe" --hidden'"#,
        r#"DeleteRegValue HKLM "${RUN_KEY}" "Hearth""#,
    ];
    let places = steps.map(|step| removal.find(step).unwrap_or_else(|| panic!("missing: {step}")));
    assert!(places.is_sorted(), "{removal}");
}

#[test]
fn windows_trial_closes_the_window_and_waits_for_a_new_one() {
    let script = text("windows/try-out.ps1");
    let (_, reopening) = script.split_once("\nClose-Window ").expect("it closes the window");
    let commands: Vec<&str> =
        reopening.lines().skip(1).take(4).filter_map(|line| line.split(' ').next()).collect();
    assert_eq!(commands, ["Start-Process", "Close-Window", "Start-Process", "Close-Window"]);
}

/// Folder with replacements for programs of the system. Each call is logged.
#[cfg(unix)]
struct Tools(tempfile::TempDir);

#[cfg(unix)]
impl Tools {
    /// `answers`: programs with their output.
    fn new(answers: &[(&str, &str)]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        for (name, answer) in answers {
            let path = folder.path().join(name);
            let log = folder.path().join("calls");
            let script =
                format!("#!/bin/sh\necho {name} \"$@\" >>'{}'\necho '{answer}'\n", log.display());
            hearth_testkit::write_program(&path, &script);
        }
        Self(folder)
    }

    /// Runs a script, which finds these tools first.
    fn run(
        &self,
        script: &str,
        arguments: &[&str],
        environment: &[(&str, &str)],
    ) -> std::process::Output {
        let usual = "PATH=/usr/bin:/bin:/usr/sbin:/sbin";
        assert!(script.contains(usual), "it must not use the PATH of its user");
        let script =
            script.replace(usual, &format!("PATH='{}':/usr/bin:/bin", self.0.path().display()));
        let mut shell = std::process::Command::new("sh");
        shell.args(["-c", &script, "sh"]).args(arguments).envs(environment.iter().copied());
        shell.output().unwrap()
    }

    fn calls(&self) -> String {
        fs::read_to_string(self.0.path().join("calls")).unwrap_or_default()
    }
}

#[cfg(target_os = "linux")]
mod linux {
    use std::path::Path;
    use std::process::Command;

    use super::*;

    // Shows: always-on-files
    #[test]
    fn linux_helper_turns_only_the_service_of_its_user_on_and_off() {
        let rules = tempfile::tempdir().unwrap();
        let script = text("linux/always-on")
            .replace("/etc/polkit-1/rules.d", rules.path().to_str().unwrap());
        for (user, arguments, call) in [
            ("maya", &["install"][..], "systemctl enable --now hearth@maya.service\n"),
            ("maya", &["remove"], "systemctl disable --now hearth@maya.service\n"),
            ("maya", &["install", "remove"], ""),
            ("maya", &["install sshd"], ""),
            ("maya", &[], ""),
            ("root", &["install"], ""),
            ("maya sshd", &["install"], ""),
        ] {
            let tools = Tools::new(&[("id", user), ("systemctl", "")]);
            let output = tools.run(&script, arguments, &[("PKEXEC_UID", "1000")]);
            let calls = tools.calls();
            assert!(calls.starts_with("id -nu 1000\n"), "{calls}");
            assert_eq!(calls.trim_start_matches("id -nu 1000\n"), call, "{user} {arguments:?}");
            assert_eq!(output.status.success(), !call.is_empty(), "{user} {arguments:?}");
            let has_rule = fs::read_dir(&rules).unwrap().next().is_some();
            assert_eq!(has_rule, call.starts_with("systemctl enable"), "{user} {arguments:?}");
        }
    }

    #[test]
    fn installer_for_windows_has_64_bits_as_its_programs() {
        if Command::new("makensis").arg("-VERSION").output().is_err() {
            return hearth_testkit::skip("NSIS is not installed (Debian: nsis)");
        }
        let folder = tempfile::tempdir().unwrap();
        let programs = folder.path().join("the programs");
        let installer = folder.path().join("setup.exe");
        fs::create_dir(&programs).unwrap();
        for name in ["icon.ico", "icon.png"] {
            fs::copy(workspace().join("src-tauri/icons").join(name), programs.join(name)).unwrap();
        }
        let mut compiler = Command::new("makensis");
        // NSIS rejects a preview's suffix unless the script removes it.
        compiler
            .args(["-V2", "-DVERSION=0.3.0-beta.1"])
            .arg(format!("-DPROGRAMS={}", programs.display()));
        compiler.arg(format!("-DOUTPUT={}", installer.display()));
        let output =
            compiler.arg(workspace().join("installers/windows/hearth.nsi")).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        // Source: Microsoft, "PE Format": the place of the header, and there the processor after
        // four bytes.
        let program = fs::read(installer).unwrap();
        let header = usize::from(u16::from_le_bytes([program[0x3c], program[0x3d]]));
        assert_eq!(program[header + 4..header + 6], [0x64, 0x86], "Wine may run no other one");
    }

    #[test]
    fn documented_steps_add_the_service_for_a_program_of_cargo() {
        let page = fs::read_to_string(workspace().join("docs/servers.md")).unwrap();
        assert!(page.contains("sudo install ~/.cargo/bin/hearth /usr/local/bin/\n"));
        let step = page.lines().find(|line| line.trim_start().starts_with("sed ")).unwrap();
        let folder = tempfile::tempdir().unwrap();
        let step = step
            .replace("sudo tee /etc/systemd/system", &format!("tee {}", folder.path().display()));
        let output =
            Command::new("sh").args(["-c", &step]).current_dir(workspace()).output().unwrap();
        assert!(output.status.success(), "{step}");
        let service = fs::read_to_string(folder.path().join("hearth@.service")).unwrap();
        assert_eq!(service.matches("/usr/local/bin/hearth ").count(), 3, "{service}");
        assert!(!service.contains("/usr/bin/"), "{service}");
        let data = page
            .lines()
            .find_map(|line| line.trim_start().strip_prefix("mv -T ~/hearth ~/"))
            .unwrap();
        assert!(
            service.contains(&format!("run --wait-for-cluster --data-dir ${{HOME}}/{data}\n")),
            "{service}"
        );
    }

    /// Runs a command with the functions of the script before a removal. Returns its output.
    fn before_removal(command: &str, argument: &Path) -> String {
        let script = text("linux/before-remove.sh");
        let (functions, rest) = script.split_once("\ncase \"$1\" in\n    remove").unwrap();
        assert!(
            rest.contains("stop_nodes /usr/bin/hearth\n        getent passwd | name_client_data"),
            "{rest}"
        );
        let output = Command::new("sh")
            .args(["-c", &format!("{functions}\n{command}"), "sh"])
            .arg(argument)
            .output();
        let output = output.unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    #[test]
    fn removal_stops_the_nodes_that_no_service_started_and_then_their_clients() {
        let folder = tempfile::tempdir().unwrap();
        // A shell under the name of the program, whose first argument is a script.
        let program = folder.path().join("hearth");
        // Another process, because a file that this one writes cannot run while other tests start
        // theirs.
        assert!(Command::new("cp").arg("/bin/sh").arg(&program).status().unwrap().success());
        for (name, ending) in [
            ("run", "sleep 0.3; :>ended"),
            ("clients", "[ -e ended ] && sleep 0.3"),
            ("status", ""),
        ] {
            let script = format!(
                "end() {{ {ending}\nexit $?; }}\ntrap end TERM\necho ready\nwhile :; do sleep 0.05; done\n"
            );
            fs::write(folder.path().join(name), script).unwrap();
        }
        let start = |arguments: &str| {
            let mut command = Command::new(&program);
            command
                .args(arguments.split(' '))
                .current_dir(folder.path())
                .stdout(std::process::Stdio::piped());
            let mut process = command.spawn().unwrap();
            let mut ready = [0; 6];
            std::io::Read::read_exact(process.stdout.as_mut().unwrap(), &mut ready).unwrap();
            process
        };
        let mut processes =
            ["run", "clients run --while-needed", "status", "clients logs"].map(start);

        let printed = before_removal("stop_nodes \"$1\"", &program);
        let codes = processes
            .each_mut()
            .map(|process| process.try_wait().unwrap().map(|status| status.code()));
        for mut process in processes {
            process.kill().unwrap();
            process.wait().unwrap();
        }
        assert_eq!(
            codes,
            [Some(Some(0)), Some(Some(0)), None, None],
            "node, supervisor, other commands"
        );
        assert!(printed.contains("Stopping Hearth's Ethereum clients"), "{printed}");
    }

    #[test]
    fn removal_waits_for_the_clients_as_long_as_their_supervisor_needs() {
        for (file, before) in [
            ("linux/before-remove.sh", "stop_processes \"$1\" \"clients run\" "),
            ("linux/hearth-clients@.service", "TimeoutStopSec="),
        ] {
            let seconds: u64 =
                text(file).split_once(before).unwrap().1.lines().next().unwrap().parse().unwrap();
            assert!(seconds >= hearth_clients::MAX_STOP_TIME.as_secs(), "{file}");
        }
    }

    #[test]
    fn removal_names_the_data_of_clients_and_keeps_it() {
        let homes = tempfile::tempdir().unwrap();
        let data = homes.path().join("big disk; $(x)");
        fs::create_dir(&data).unwrap();
        fs::create_dir(data.join("data")).unwrap();
        for (user, folder) in [("maya", data.as_path()), ("removed", homes.path())] {
            let node = homes.path().join(user).join(".local/share/hearth");
            fs::create_dir_all(&node).unwrap();
            fs::write(
                node.join("clients.json"),
                serde_json::json!({ "folder": folder }).to_string(),
            )
            .unwrap();
        }
        let users =
            r#"for user in sam removed maya; do echo "$user:x:1:1::$1/$user:/bin/sh"; done"#;
        let printed = before_removal(&format!("{users} | name_client_data"), homes.path());
        assert!(printed.contains(&format!("in: {}\n", data.display())), "{printed}");
        assert!(
            printed.ends_with("as maya: hearth clients remove\n") && printed.lines().count() == 2,
            "{printed}"
        );
        assert!(data.join("data").exists());
    }

    #[test]
    fn trial_of_a_package_ends_the_app_and_finds_no_program_after_the_removal() {
        let folder = tempfile::tempdir().unwrap();
        let run_the_rest = "#!/bin/sh\nshift\n\"$@\"\nexit $?\n";
        for (name, script) in [
            ("apt-get", "#!/bin/sh\n[ \"$1\" != remove ] || rm \"${0%/*}/hearth\"\n"),
            ("hearth", "#!/bin/sh\n[ \"$1\" != status ] || [ -e \"${0%/*}/started\" ]\n"),
            ("dbus-run-session", run_the_rest),
            ("xvfb-run", run_the_rest),
            // Ends by itself after some seconds.
            (
                "hearth-app",
                "#!/bin/sh\ncd \"${0%/*}\"\ntrap 'touch ended; exit' TERM\ntouch started\n\
                 for _ in $(seq 200); do sleep 0.05; done\n",
            ),
        ] {
            hearth_testkit::write_program(&folder.path().join(name), script);
        }
        // Only these programs of the system, because it may have an installed `hearth` next to
        // them.
        for name in
            ["cat", "dirname", "mktemp", "realpath", "rm", "seq", "setsid", "sh", "sleep", "touch"]
        {
            let places = ["/usr/bin", "/bin"].map(|folder| Path::new(folder).join(name));
            let program = places.iter().find(|path| path.exists()).unwrap();
            std::os::unix::fs::symlink(program, folder.path().join(name)).unwrap();
        }
        let script = workspace().join("installers/linux/try-out.sh");
        let output = Command::new("sh")
            .args([&script, &script])
            .env("PATH", folder.path())
            .env("TMPDIR", folder.path())
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        let ended = || {
            std::thread::sleep(std::time::Duration::from_millis(50));
            folder.path().join("ended").exists()
        };
        assert!((0..200).any(|_| ended()), "the app still runs");
    }
}

#[cfg(unix)]
mod macos {
    use std::os::unix::fs::{PermissionsExt, symlink};
    use std::path::Path;
    use std::process::Command;

    use super::*;

    /// Part of a path that other users can change, as the script reports it.
    fn changeable(path: &Path) -> String {
        let script = text("macos/always-on.sh");
        let start = script.find("changeable() {").unwrap();
        let function = script[start..].split_inclusive("\n}\n").next().unwrap();
        let output = Command::new("sh")
            .args(["-euc", &format!("{function}\nchangeable \"$1\""), "sh"])
            .arg(path)
            .output();
        String::from_utf8(output.unwrap().stdout).unwrap().trim_end().to_owned()
    }

    #[test]
    fn file_is_safe_only_if_the_system_owns_it_and_its_folders() {
        assert_eq!(changeable(Path::new("/usr/bin")), "", "a folder of the system");
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("with a space");
        assert_eq!(changeable(&path), path.to_str().unwrap(), "the user can create a missing file");
        fs::write(&path, "").unwrap();
        let allow = |mode| fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
        for mode in [0o666, 0o664, 0o646] {
            allow(mode);
            assert_eq!(changeable(&path), path.to_str().unwrap(), "{mode:o}");
        }
        allow(0o600);
        assert_ne!(changeable(&path), "", "a parent folder is open to all users");
        let link = folder.path().join("link");
        symlink("/usr/bin", &link).unwrap();
        assert_ne!(changeable(&link), "", "the user can change a link");
    }

    // Shows: always-on-files
    #[test]
    fn macos_script_refuses_to_run_from_a_folder_of_the_user() {
        let app = tempfile::tempdir().unwrap();
        for folder in ["Contents/Resources", "Contents/MacOS"] {
            fs::create_dir_all(app.path().join(folder)).unwrap();
        }
        let script = app.path().join("Contents/Resources/always-on.sh");
        let ran = app.path().join("ran");
        fs::write(&script, text("macos/always-on.sh")).unwrap();
        let program = app.path().join("Contents/MacOS/hearth");
        hearth_testkit::write_program(&program, &format!("#!/bin/sh\ntouch '{}'\n", ran.display()));
        for what in ["install", "remove"] {
            let output = Command::new("sh")
                .arg(&script)
                .arg(what)
                .env("SUDO_USER", "maya")
                .output()
                .unwrap();
            let error = String::from_utf8(output.stderr).unwrap();
            assert!(
                !output.status.success()
                    && error.starts_with("Nothing was changed: other programs can change"),
                "{error}"
            );
            assert!(error.contains("sudo cp -R"), "it shows no next step: {error}");
        }
        assert!(!ran.exists(), "the user's program was started");
    }

    #[test]
    fn macos_service_waits_for_a_stopped_node_and_returns_after_the_next_stop() {
        let tools = Tools::new(&[("sleep", "")]);
        let folder = tools.0.path();
        let program = folder.join("hearth");
        // The owner lifts the stop during the first pause.
        let stand_in = "#!/bin/sh\necho $1 >>calls\ngrep -q sleep calls || echo owner\n";
        hearth_testkit::write_program(&program, stand_in);
        let mut service = Command::new("sh");
        service.args(["-c", &text("macos/always-on.sh"), "sh", "run"]).arg(&program).arg(folder);
        service.current_dir(folder).env("PATH", format!("{}:/usr/bin:/bin", folder.display()));
        let status = service.output().unwrap().status;
        assert_eq!(tools.calls(), "stop-reason\nsleep 3\nstop-reason\nstop\nrun\n");
        assert!(!status.success(), "launchd would not start the script again");
    }

    /// Creates a repository that has the release scripts, and mock programs in `tools`.
    fn mock_repository(tools: &[(&str, &str)]) -> tempfile::TempDir {
        let place = tempfile::tempdir().unwrap();
        for folder in ["installers/macos", "src-tauri", "target/release", "tools"] {
            fs::create_dir_all(place.path().join(folder)).unwrap();
        }
        fs::write(place.path().join("target/release/hearth"), "").unwrap();
        for name in ["installers/macos/bundle.sh", "installers/macos/retry.sh"] {
            symlink(workspace().join(name), place.path().join(name)).unwrap();
        }

        for (name, command) in [("rustc", "echo 'host: a-mac'"), ("sleep", "")].iter().chain(tools)
        {
            let path = place.path().join("tools").join(name);
            hearth_testkit::write_program(&path, &format!("#!/bin/sh\n{command}\n"));
        }
        place
    }

    #[test]
    fn busy_hdiutil_gets_five_attempts() {
        // Each subcommand fails the first $FAILURES times that it's called.
        let hdiutil = r#"echo "$1" >>"$CALLS"; [ "$(grep -c "$1" "$CALLS")" -gt "$FAILURES" ]"#;
        let place = mock_repository(&[("hdiutil", hdiutil), ("npx", "hdiutil create"), ("cp", "")]);
        let scripts = place.path().join("installers/macos");
        // The rest of the trial needs a Mac.
        let trial = text("macos/try-out.sh");
        fs::write(scripts.join("try-out.sh"), trial.split_once("\nservices=").unwrap().0).unwrap();

        let log = place.path().join("calls");
        for (script, failures, calls, succeeds) in [
            ("bundle.sh", 0, "create\n".to_owned(), true),
            ("bundle.sh", 4, "create\n".repeat(5), true),
            ("bundle.sh", 5, "create\n".repeat(5), false),
            ("try-out.sh", 1, "attach\nattach\ndetach\ndetach\n".to_owned(), true),
            ("try-out.sh", 5, "attach\n".repeat(5), false),
        ] {
            fs::write(&log, "").unwrap();
            let output = Command::new("sh")
                .arg(scripts.join(script))
                .arg("Hearth.dmg")
                .env("CALLS", &log)
                .env("FAILURES", failures.to_string())
                .env("PATH", format!("{}:/usr/bin:/bin", place.path().join("tools").display()))
                .output()
                .unwrap();
            assert_eq!(fs::read_to_string(&log).unwrap(), calls, "{script}: {output:?}");
            assert_eq!(output.status.success(), succeeds, "{script}: {output:?}");
        }
    }

    #[test]
    fn disk_image_is_built_without_certificates_and_the_missing_ones_are_named() {
        let place = mock_repository(&[("npx", "ls programs; env | grep ^APPLE_")]);
        let script = place.path().join("installers/macos/bundle.sh");
        let names = [
            "CERTIFICATE",
            "CERTIFICATE_PASSWORD",
            "ID",
            "PASSWORD",
            "SIGNING_IDENTITY",
            "TEAM_ID",
        ];
        let names = names.map(|name| format!("APPLE_{name}"));
        // The workflow sets all of them, and those that the repository lacks are empty.
        for value in ["", "x"] {
            let output = Command::new("sh")
                .arg(&script)
                .envs(names.iter().map(|name| (name, value)))
                .env("PATH", format!("{}:/usr/bin:/bin", place.path().join("tools").display()))
                .output()
                .unwrap();
            let output = String::from_utf8(output.stdout).unwrap();
            assert!(output.lines().any(|line| line == "hearth-a-mac"), "{output}");
            let mut passed: Vec<&str> =
                output.lines().filter(|line| line.starts_with("APPLE_")).collect();
            passed.sort_unstable();
            let is_complete = !value.is_empty();
            let expected: Vec<String> = if is_complete {
                names.iter().map(|name| format!("{name}=x")).collect()
            } else {
                vec!["APPLE_SIGNING_IDENTITY=-".to_owned()]
            };
            assert_eq!(passed, expected);
            let named = names.iter().filter(|name| output.contains(&format!(" {name}"))).count();
            assert_eq!(named, if is_complete { 0 } else { names.len() }, "{output}");
        }
    }

    #[test]
    fn macos_service_of_the_app_runs_as_the_user_at_the_screen() {
        let folder = tempfile::tempdir().unwrap();
        let [app, services] =
            ["Applications/Hearth.app", "LaunchDaemons"].map(|name| folder.path().join(name));
        fs::create_dir_all(&app).unwrap();
        fs::create_dir_all(&services).unwrap();
        let script = text("macos/always-on.sh")
            .replace("/Applications/Hearth.app", app.to_str().unwrap())
            .replace("/Library/LaunchDaemons", services.to_str().unwrap());
        let run_at = |user: &str, home: &str, act: &str| {
            let tools = Tools::new(&[
                ("id", "0"),
                ("stat", user),
                ("dscl", home),
                ("chown", ""),
                ("launchctl", ""),
            ]);
            let output =
                tools.run(&format!("set -- {act}\n{script}"), &[], &[("SUDO_USER", "sam")]);
            (output.status.success(), tools.calls())
        };
        let run =
            |user: &str, act: &str| run_at(user, &format!("NFSHomeDirectory: /Users/{user}"), act);
        let service = services.join("org.hearth.node.plist");
        assert!(!run("root", "install").0 && !service.exists(), "no user is signed in");
        let (succeeded, calls) = run("maya", "install");
        assert!(
            succeeded
                && calls.contains(&format!("launchctl bootstrap system {}", service.display())),
            "{calls}"
        );
        let entry = fs::read_to_string(&service).unwrap();
        let program =
            format!("<array>\n    <string>{}/Contents/MacOS/hearth</string>", app.display());
        for part in [
            "<key>UserName</key><string>maya</string>",
            &program,
            "/Users/maya/Library/Application Support/",
        ] {
            assert!(entry.contains(part), "{part}: {entry}");
        }
        assert!(run("maya", "remove").0 && !service.exists());
        assert!(run_at("maya", "NFSHomeDirectory:\n /Volumes/Big Disk/maya", "install").0);
        let entry = fs::read_to_string(&service).unwrap();
        assert!(
            entry.contains(
                "<string>/Volumes/Big Disk/maya/Library/Application Support/hearth</string>"
            ),
            "{entry}"
        );
    }
}
