//! The chosen disk, which other users can write to, and Hearth's own folder.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, chown, symlink};

use serde_json::Value;

use super::*;

const OTHER_USER: Option<u32> = Some(65_534);

// Shows: clients-folder
#[test]
fn user_who_replaces_the_folder_on_an_open_disk_runs_no_program_and_opens_no_other_folder() {
    isolated(async {
        let mut computer = Computer::new(3).await;
        let disk = computer.disk();
        fs::set_permissions(&disk, Permissions::from_mode(0o777)).unwrap();
        fs::set_permissions(disk.parent().unwrap(), Permissions::from_mode(0o755)).unwrap();
        works(&format!("mount -o remount,noexec {}", disk.display())).unwrap();
        let home = computer.cluster.home(1);
        computer.catalogue.clients[0]
            .environment
            .insert("STAND_IN_TRIES".into(), home.display().to_string());
        let mut window = computer.start(1, &[]).await;

        let folder = computer.clients(1);
        let told = computer.ask(1, "clients install --yes --anyway --folder", Some(&folder));
        let remedy = format!("sudo chmod +t {}", disk.display());
        assert!(told.starts_with("exit status: 0") && told.contains(&remedy), "{told}");
        assert!(alert(&mut window, "clients_exposed").await.contains(&remedy));
        assert_eq!(names_in(&folder), ["data"]);
        assert_eq!(folder.metadata().unwrap().permissions().mode() & 0o777, 0o700);

        computer.succeeds(1, "clients stop --yes");
        fs::rename(&folder, disk.join("real")).unwrap();
        let program =
            folder.join("programs").join(&names_in(&computer.own_folder(1).join("programs"))[0]);
        [&program, &folder.join("data")].into_iter().for_each(|it| fs::create_dir_all(it).unwrap());
        chown(&folder, OTHER_USER, OTHER_USER).unwrap();
        let link = folder.join("data/geth-1");
        symlink(&home, &link).unwrap();
        computer.ask(1, "clients start", None);
        until("the refusal of the link", || {
            computer.log("execution").contains("geth-1 is a symbolic link")
        })
        .await;
        assert_eq!(computer.starts("execution").len(), 1);

        fs::remove_file(&link).unwrap();
        until("a second start", || computer.starts("execution").len() == 2).await;
        let running =
            fs::read_link(format!("/proc/{}/exe", computer.starts("execution")[1])).unwrap();
        assert!(running.starts_with(computer.own_folder(1)), "{running:?}");
        let is_replaced = |view: &ClientsView| {
            view.problems.iter().any(|it| it.reason.contains("install -d -m 700"))
        };
        fs::set_permissions(&disk, Permissions::from_mode(0o1777)).unwrap();
        clients_are(&mut window, "the command for the replaced folder", is_replaced).await;
        chown(&folder, Some(0), Some(0)).unwrap();
        clients_are(&mut window, "the end of the alert", |view| view.problems.is_empty()).await;
    });
}

#[test]
fn clients_of_an_earlier_version_run_until_their_new_download_and_keep_their_databases() {
    isolated(async {
        let mut computer = Computer::new(3).await;
        let mut window = computer.start(1, &[]).await;
        computer.install(1);
        ready(&mut window).await;
        computer.succeeds(1, "clients stop --yes");
        computer.cluster.node(1).kill();
        let [folder, own] = [computer.clients(1), computer.own_folder(1)];
        let secret = fs::read(own.join("jwt.hex")).unwrap();
        put_into_one_folder(&computer);
        let block = folder.join("data/geth-1/chain/block");
        fs::write(&block, "").unwrap();
        let download = computer.publisher.served().files.remove("/files/geth.tar.gz").unwrap();

        let mut window = computer.start(1, &[]).await;
        computer.ask(1, "clients start", None);
        ready(&mut window).await;
        let program =
            || fs::read_link(format!("/proc/{}/exe", computer.starts("execution").pop()?)).ok();
        assert!(program().unwrap().starts_with(&folder));

        computer.publisher.served().files.insert("/files/geth.tar.gz".into(), download);
        computer.succeeds(1, "clients update --now --yes");
        until("the new download runs", || program().is_some_and(|it| it.starts_with(&own))).await;
        until("the old programs are deleted", || names_in(&folder.join("programs")).is_empty())
            .await;
        ready(&mut window).await;
        assert!(block.exists() && fs::read(own.join("jwt.hex")).unwrap() != secret);
    });
}

/// Gives stopped clients the folder and the record that they had in `e66b7b3d3`.
fn put_into_one_folder(computer: &Computer) {
    let own = computer.own_folder(1);
    fs::remove_dir_all(own.join("homes")).unwrap();
    let mut copy = std::process::Command::new("cp");
    assert!(copy.arg("-a").arg(own.join(".")).arg(computer.clients(1)).status().unwrap().success());
    fs::remove_dir_all(own).unwrap();

    let path = computer.cluster.home(1).join("clients.json");
    let mut record: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    record.as_object_mut().unwrap().retain(|name, _| name != "logs" && name != "own_folder");
    record["setup"].as_object_mut().unwrap().remove("own").unwrap();
    record["setup"]["created"]
        .as_array_mut()
        .unwrap()
        .retain(|it| !it.as_str().unwrap().starts_with("homes"));
    fs::write(path, record.to_string()).unwrap();
}
