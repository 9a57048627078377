//! Folder permissions on Unix: owners and modes.

use std::fs::{self, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

use hearth_types::shell::quote;
use hearth_types::system::System;
use rustix::process::{getgid, getuid};

use super::Opening;
use crate::volume::file_system;

const GROUP_WRITES: u32 = 0o020;
const OTHERS_WRITE: u32 = 0o002;
/// In a sticky folder, users can't rename or delete each other's entries.
const STICKY_BIT: u32 = 0o1000;
/// Group or others can enter.
const OTHERS_ENTER_BITS: u32 = 0o011;
/// File systems whose permissions come from the mount options.
const WITHOUT_RIGHTS: [&str; 3] = ["fuseblk", "ntfs", "ntfs3"];

/// Owner, group and mode of a folder.
#[derive(Clone, Copy)]
struct Rights {
    user: u32,
    group: u32,
    mode: u32,
}

pub(super) fn restrict(folder: &Path) -> io::Result<()> {
    fs::set_permissions(folder, Permissions::from_mode(0o700))
}

/// Whether a file belongs to neither root nor this user.
pub(super) fn is_foreign(_: &Path, found: &Metadata) -> bool {
    ![0, getuid().as_raw()].contains(&found.uid())
}

/// Finds a folder, at or above `folder`, through which another user could replace it.
pub(super) fn opening(folder: &Path) -> Option<Opening> {
    let existing = folder.ancestors().find(|folder| folder.exists())?;
    // A user's private group has the same id as the user. Other groups, such as `users` and
    // `staff`, are shared.
    let own_group = Some(getgid().as_raw()).filter(|group| *group == getuid().as_raw());

    // Check the path as it's written, and then with its symlinks resolved.
    let mut opening =
        [existing.to_owned(), existing.canonicalize().ok()?].into_iter().find_map(|path| {
            let read = |folder: &Path| {
                let found = folder.metadata().ok()?;
                Some((
                    folder.to_owned(),
                    Rights { user: found.uid(), group: found.gid(), mode: found.mode() },
                ))
            };
            let mut way = Vec::from_iter(path.ancestors().filter_map(read));
            way.reverse();
            first_opening(&way, existing == folder, getuid().as_raw(), own_group)
        })?;

    // No command helps on a file system that doesn't store permissions.
    let format = opening.folder.canonicalize().ok().and_then(|real| file_system(&real));
    opening
        .command
        .take_if(|_| format.is_some_and(|format| WITHOUT_RIGHTS.contains(&format.as_str())));
    Some(opening)
}

/// Finds the first folder in `way` that another user can tamper with, and the command that fixes
/// it. `way` lists folders from the root down, and `is_complete` says whether it ends with the
/// clients' folder itself. `me` is this user's id.
fn first_opening(
    way: &[(PathBuf, Rights)],
    is_complete: bool,
    me: u32,
    own_group: Option<u32>,
) -> Option<Opening> {
    for (position, (folder, Rights { user, group, mode })) in way.iter().enumerate() {
        let is_shared_group = *group != 0 && Some(*group) != own_group;
        let others_write =
            mode & OTHERS_WRITE != 0 || (is_shared_group && mode & GROUP_WRITES != 0);
        let is_last = is_complete && position + 1 == way.len();
        let path = quote(System::THIS, &folder.to_string_lossy());

        let command = if is_last && (others_write || ![0, me].contains(user)) {
            format!("sudo install -d -m 700 -o {me} {path}")
        } else if ![0, me].contains(user) {
            format!("sudo chown root {path}")
        } else if others_write && mode & STICKY_BIT == 0 {
            format!("sudo chmod +t {path}")
        } else if mode & OTHERS_ENTER_BITS == 0 {
            // No other user can get past this folder, so everything below it is safe.
            return None;
        } else {
            continue;
        };
        return Some(Opening { folder: folder.clone(), command: Some(command) });
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_folder_that_lets_another_user_rename_the_next_gets_its_command() {
        const ME: u32 = 1000;
        let own = (ME, ME, 0o700);
        for (name, disk, clients, command) in [
            ("a disk of root", (0, 0, 0o755), own, None),
            ("a disk for all", (0, 0, 0o777), own, Some("sudo chmod +t /disk")),
            ("after that command", (0, 0, 0o1777), own, None),
            ("a disk of a group", (0, 100, 0o775), own, Some("sudo chmod +t /disk")),
            ("the group of this user", (ME, ME, 0o775), own, None),
            ("a disk of another user", (1001, 1001, 0o755), own, Some("sudo chown root /disk")),
            ("no other user gets in", own, (ME, ME, 0o777), None),
            (
                "the folder is open",
                (0, 0, 0o755),
                (0, 0, 0o1777),
                Some("sudo install -d -m 700 -o 1000 /disk/c"),
            ),
            (
                "it was replaced",
                (0, 0, 0o1777),
                (7, 7, 0o755),
                Some("sudo install -d -m 700 -o 1000 /disk/c"),
            ),
        ] {
            let way = [("/", (0, 0, 0o755)), ("/disk", disk), ("/disk/c", clients)].map(
                |(path, (user, group, mode))| (PathBuf::from(path), Rights { user, group, mode }),
            );
            let found = first_opening(&way, true, ME, Some(ME)).and_then(|opening| opening.command);
            assert_eq!(found.as_deref(), command, "{name}");
        }
    }

    #[test]
    fn empty_folder_of_the_owner_becomes_private_with_its_new_parents() {
        let top = tempfile::tempdir().unwrap();
        let [open, new] = ["open", "new/parent/clients"].map(|name| top.path().join(name));
        fs::create_dir(&open).unwrap();
        fs::set_permissions(&open, Permissions::from_mode(0o777)).unwrap();
        for folder in [&open, &new] {
            crate::rights::make_private(folder).unwrap();
        }
        let modes =
            [&open, &new, &top.path().join("new")].map(|it| it.metadata().unwrap().mode() & 0o777);
        assert_eq!(modes, [0o700; 3]);
    }
}
