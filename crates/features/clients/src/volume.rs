//! Inspects the folder for the clients' databases, the disk that it's on, and this computer's
//! memory. Blocks.

use std::path::{Path, PathBuf};
use std::{fs, io};

use hearth_text::text;
use sysinfo::{DiskKind, DiskRefreshKind, Disks, MemoryRefreshKind, RefreshKind, System};

use crate::GIB;
use crate::choice::Computer;

/// The subfolder that Hearth creates if the owner chooses a folder that isn't empty.
const OWN_FOLDER: &str = "hearth-clients";
/// Folder of the databases, in the folder that the owner has chosen.
pub(crate) const DATA: &str = "data";
/// File systems that would corrupt or lock up a database, matched by the start of their names.
const UNFIT: [&str; 12] = [
    "vfat",
    "fat",
    "exfat",
    "msdos",
    "nfs",
    "cifs",
    "smb",
    "afp",
    "webdav",
    "9p",
    "fuse.sshfs",
    "fuse.rclone",
];
/// Folders that a cloud service syncs, matched by the start of their names.
const CLOUDS: [&str; 7] = [
    "onedrive",
    "dropbox",
    "google drive",
    "icloud",
    "mobile documents",
    "cloudstorage",
    "nextcloud",
];

/// The properties of the disk and computer on which the clients would run.
#[derive(Clone, Debug)]
pub(crate) struct Volume {
    pub(crate) computer: Computer,
    /// Whether the system reports the disk as a spinning hard drive.
    pub(crate) spins: bool,
    /// A sentence on why the databases can't go here, if they can't.
    pub(crate) unfit: Option<String>,
}

/// The folder to use for the owner's choice: `wanted` itself if it's empty or missing, and
/// otherwise a subfolder.
pub(crate) fn folder_for(wanted: PathBuf) -> PathBuf {
    if is_unused(&wanted) { wanted } else { wanted.join(OWN_FOLDER) }
}

/// Whether a folder is empty or missing.
pub(crate) fn is_unused(folder: &Path) -> bool {
    folder.read_dir().map_or_else(
        |error| error.kind() == io::ErrorKind::NotFound,
        |mut all| all.next().is_none(),
    )
}

pub(crate) fn free_gib(folder: &Path) -> Option<u64> {
    fs4::available_space(folder).ok().map(|bytes| bytes / GIB)
}

/// Measures the disk of a folder, which need not exist.
pub(crate) fn measure(folder: &Path) -> io::Result<Volume> {
    let existing =
        folder.ancestors().find(|folder| folder.exists()).ok_or(io::ErrorKind::NotFound)?;
    // On Windows, a canonical path has a prefix that mount points lack.
    let real = if cfg!(windows) { existing.to_owned() } else { existing.canonicalize()? };

    let disks =
        Disks::new_with_refreshed_list_specifics(DiskRefreshKind::nothing().with_kind()).ok();
    let disks = disks.iter().flatten().filter(|disk| real.starts_with(disk.mount_point()));
    let disk = disks.max_by_key(|disk| disk.mount_point().components().count());

    let memory = RefreshKind::nothing().with_memory(MemoryRefreshKind::nothing().with_ram());
    let memory = System::new_with_specifics(memory).map_or(0, |system| system.total_memory());

    let format =
        file_system(&real).or_else(|| Some(disk?.file_system().to_string_lossy().into_owned()));

    Ok(Volume {
        computer: Computer {
            // Round up, because the system reserves some memory for itself.
            memory_gib: memory.div_ceil(GIB),
            free_gib: fs4::available_space(existing)? / GIB,
        },
        spins: disk.is_some_and(|disk| disk.kind() == DiskKind::HDD),
        unfit: unfit(&[folder, &real], &format.unwrap_or_default())
            .or_else(|| unwritable(existing, folder)),
    })
}

/// A sentence on why this user can't create `folder` below its `existing` ancestor, if that's so. A
/// new disk, for example, belongs to root.
#[cfg(unix)]
fn unwritable(existing: &Path, folder: &Path) -> Option<String> {
    use hearth_types::shell::quote;
    use hearth_types::system::System;
    use rustix::fs::{Access, access};

    let error = access(existing, Access::WRITE_OK | Access::EXEC_OK).err()?;
    let path = existing.display();
    if error != rustix::io::Errno::ACCESS || !existing.is_dir() {
        return Some(text!("clients.noFolder", path, error));
    }

    // Suggest creating `folder` itself, because `existing` may be a system folder that must keep
    // its owner.
    let quoted = quote(System::THIS, &folder.to_string_lossy());
    let user = rustix::process::getuid().as_raw();
    Some(text!(
        "clients.unwritable",
        path,
        command = format!("sudo install -d -m 700 -o {user} {quoted}")
    ))
}

/// On these systems, the only way to find out is to try.
#[cfg(not(unix))]
const fn unwritable(_: &Path, _: &Path) -> Option<String> {
    None
}

/// Whether this user can create or fill a folder.
pub(crate) fn is_writable(folder: &Path) -> bool {
    folder
        .ancestors()
        .find(|it| it.exists())
        .is_some_and(|existing| unwritable(existing, folder).is_none())
}

/// Whether a folder's disk allows binaries to be executed. The folder need not exist.
#[cfg(target_os = "linux")]
pub(crate) fn runs_programs(folder: &Path) -> bool {
    let disk = folder.ancestors().find_map(|folder| rustix::fs::statvfs(folder).ok());
    disk.is_none_or(|disk| !disk.f_flag.contains(rustix::fs::StatVfsMountFlags::NOEXEC))
}

#[cfg(not(target_os = "linux"))]
pub(crate) const fn runs_programs(_: &Path) -> bool {
    true
}

/// The type of a folder's file system on Linux, where `sysinfo`'s list of disks leaves out network
/// drives.
pub(crate) fn file_system(folder: &Path) -> Option<String> {
    let mounts = fs::read_to_string("/proc/self/mounts").ok()?;
    let mounts = mounts.lines().filter_map(|line| {
        let mut fields = line.split(' ').skip(1);
        Some((fields.next()?.replace("\\040", " "), fields.next()?))
    });
    let above = mounts.filter(|(place, _)| folder.starts_with(place));
    above.max_by_key(|(place, _)| place.len()).map(|(_, format)| format.to_owned())
}

/// A sentence on why a database can't be stored here: an unsuitable file system (`format`), a
/// network share, or a cloud folder.
fn unfit(paths: &[&Path], format: &str) -> Option<String> {
    let begins = |name: &str, beginnings: &[&str]| {
        beginnings.iter().any(|it| name.to_lowercase().starts_with(it))
    };

    if begins(format, &UNFIT) {
        return Some(text!("clients.unfitFormat", format));
    }
    if paths.iter().any(|path| path.to_string_lossy().starts_with(r"\\")) {
        return Some(text!("clients.unfitShare"));
    }
    let mut names = paths.iter().flat_map(|path| path.iter()).map(|name| name.to_string_lossy());
    names.find(|name| begins(name, &CLOUDS)).map(|name| text!("clients.unfitCloud", name))
}

/// Removes a file or a folder, if there is one. Follows no link.
pub(crate) fn remove(path: &Path) -> io::Result<()> {
    match path.symlink_metadata() {
        Ok(found) if found.is_dir() => fs::remove_dir_all(path),
        Ok(_) => fs::remove_file(path),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    }
}

/// Bytes of all files in a folder. Follows no link.
pub(crate) fn used_bytes(folder: &Path) -> u64 {
    let mut folders = vec![folder.to_owned()];
    let mut bytes = 0_u64;
    while let Some(folder) = folders.pop() {
        for entry in folder.read_dir().into_iter().flatten().flatten() {
            match entry.metadata() {
                Ok(found) if found.is_dir() => folders.push(entry.path()),
                Ok(found) => bytes = bytes.saturating_add(found.len()),
                Err(_) => {}
            }
        }
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fat_network_drives_and_cloud_folders_are_unfit() {
        for (path, format, named) in [
            ("/home/maya/clients", "ext4", None),
            ("/media/ssd", "fuseblk", None),
            ("/media/stick", "exFAT", Some("exFAT")),
            ("/mnt/nas", "nfs4", Some("nfs4")),
            (r"\\nas\share", "NTFS", Some("network")),
            ("/Users/maya/OneDrive - Work/clients", "apfs", Some("OneDrive - Work")),
        ] {
            let found = unfit(&[Path::new(path)], format);
            assert_eq!(found.is_some(), named.is_some(), "{path}");
            assert!(found.zip(named).is_none_or(|(found, named)| found.contains(named)), "{path}");
        }
    }

    #[test]
    fn folder_with_other_files_gets_one_of_hearth_inside() {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(folder_for(folder.path().into()), folder.path());
        std::fs::write(folder.path().join("photo.jpg"), "").unwrap();
        assert_eq!(folder_for(folder.path().into()), folder.path().join(OWN_FOLDER));
    }
}
