//! Unpacks the download of a program. Blocks.

use std::fs::{self, File};
use std::io::{self, BufReader, Read};
use std::path::{Path, PathBuf};

use flate2::bufread::GzDecoder;
use hearth_files::write::{parent, sync_folder};
use hearth_text::text;

use crate::GIB;
use crate::package::file_of;
use crate::recipe::Recipe;

/// Limit on the total unpacked size of an archive.
const MAX_BYTES: u64 = 4 * GIB;

/// Unpacks `file` into the new folder `into`, and syncs everything to disk. The extension of `name`
/// gives the archive format, and any other file is taken to be the binary itself. Links are
/// skipped, because they could point outside the folder.
///
/// Returns the folder that contains the recipe's program.
pub fn unpack(file: &Path, name: &str, recipe: &Recipe, into: &Path) -> io::Result<PathBuf> {
    let mut unpacked = Unpacked { folder: into, files: Vec::new(), left: MAX_BYTES };
    let mut content = BufReader::new(File::open(file)?);
    let program = file_of(recipe);

    if name.ends_with(".tar.gz") {
        for entry in tar::Archive::new(GzDecoder::new(content)).entries()? {
            let mut entry = entry?;
            let path = inside(&String::from_utf8_lossy(&entry.path_bytes()))?;
            let header = entry.header();
            if header.entry_type().is_file() {
                unpacked.add(&path, &mut entry)?;
            }
        }
    } else if name.ends_with(".zip") {
        let mut archive = zip::ZipArchive::new(content)?;
        for index in 0..archive.len() {
            let mut entry = archive.by_index(index)?;
            let path = inside(&entry.name()?)?;
            if entry.is_file() {
                unpacked.add(&path, &mut entry)?;
            }
        }
    } else {
        unpacked.add(Path::new(&program), &mut content)?;
    }

    let mut folders =
        Vec::from_iter(unpacked.files.iter().flat_map(|file| file.ancestors().skip(1)));
    folders.retain(|folder| folder.starts_with(into));
    folders.sort();
    folders.dedup();
    folders.into_iter().try_for_each(sync_folder)?;

    // Take the match that's closest to the top, and go up to the folder that `program` is relative
    // to.
    let found = unpacked
        .files
        .iter()
        .filter(|file| file.ends_with(&program))
        .min_by_key(|file| file.iter().count());
    let home = found.and_then(|file| file.ancestors().nth(program.split('/').count()));
    let home = home.filter(|home| home.starts_with(into));
    home.map(Path::to_owned)
        .ok_or_else(|| io::Error::other(text!("clients.archive.noProgram", program)))
}

/// Turns an archive entry's name into a relative path. Errors: on some system, the path would
/// escape the folder.
fn inside(name: &str) -> io::Result<PathBuf> {
    let parts = Vec::from_iter(name.split(['/', '\\']).filter(|part| !matches!(*part, "" | ".")));
    if name.starts_with(['/', '\\'])
        || parts.iter().any(|part| part.trim_end() == ".." || part.contains(':'))
    {
        return Err(io::Error::other(text!(
            "clients.archive.leaves",
            name = hearth_api::text::plain(name, 100)
        )));
    }
    Ok(parts.into_iter().collect())
}

struct Unpacked<'a> {
    folder: &'a Path,
    files: Vec<PathBuf>,
    /// How many more bytes may be unpacked.
    left: u64,
}

impl Unpacked<'_> {
    fn add(&mut self, path: &Path, content: &mut impl Read) -> io::Result<()> {
        let path = self.folder.join(path);
        fs::create_dir_all(parent(&path))?;

        let mut options = File::options();
        // Make every file executable, because archives that were built on Windows don't mark their
        // binaries.
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o700);
        let mut file = options.write(true).create_new(true).open(&path)?;

        // Copy one byte more than is allowed, to detect an archive that's too large.
        let written = io::copy(&mut content.take(self.left + 1), &mut file)?;
        self.left = self.left.checked_sub(written).ok_or(io::ErrorKind::FileTooLarge)?;
        self.files.push(path);
        file.sync_all()
    }
}

#[cfg(test)]
mod tests {
    use std::env::consts::EXE_SUFFIX;
    use std::io::Write;

    use super::*;
    use crate::Catalogue;

    /// Archive with these files. A name with `->` is a link. `.exe` stands for this system's
    /// executable suffix.
    fn archive(kind: &str, names: &[&str]) -> Vec<u8> {
        let names = Vec::from_iter(names.iter().map(|name| name.replace(".exe", EXE_SUFFIX)));
        let names = names.iter().map(String::as_str);
        if kind == ".zip" {
            let mut zip = zip::ZipWriter::new(io::Cursor::new(Vec::new()));
            let options = zip::write::SimpleFileOptions::default();
            for name in names {
                match name.split_once(" -> ") {
                    Some((name, target)) => zip.add_symlink(name, target, options).unwrap(),
                    None => zip
                        .start_file(name, options)
                        .map(|()| zip.write_all(b"x"))
                        .unwrap()
                        .unwrap(),
                }
            }
            return zip.finish().unwrap().into_inner();
        }
        let mut tar = tar::Builder::new(flate2::write::GzEncoder::new(
            Vec::new(),
            flate2::Compression::fast(),
        ));
        for name in names {
            let mut header = tar::Header::new_old();
            let (name, target) =
                name.split_once(" -> ").map_or((name, None), |(name, to)| (name, Some(to)));
            // The library refuses to write some of these names.
            header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
            if let Some(target) = target {
                header.set_entry_type(tar::EntryType::Symlink);
                header.set_link_name(target).unwrap();
            }
            header.set_size(0);
            header.set_cksum();
            tar.append(&header, io::empty()).unwrap();
        }
        tar.into_inner().unwrap().finish().unwrap()
    }

    #[test]
    fn program_is_found_below_any_top_folder_and_no_file_leaves_the_folder() {
        let catalogue = Catalogue::built_in();
        for kind in [".tar.gz", ".zip"] {
            for (client, names, home) in [
                ("Geth", &["./geth-1.17/COPYING", "./geth-1.17/geth.exe"][..], Ok("geth-1.17")),
                ("Geth", &["doc/geth.exe", "geth.exe"], Ok("")),
                ("Java", &["jre/Contents/Home/bin/java.exe"], Ok("jre/Contents/Home")),
                ("Geth", &["up -> ..", "up/evil", "geth.exe"], Ok("")),
                ("Geth", &["geth.exe", "../evil"], Err("points outside")),
                ("Geth", &["geth.exe", r"a\..\..\evil"], Err("points outside")),
                ("Geth", &["geth.exe", "/evil"], Err("points outside")),
                ("Geth", &["geth.exe", "C:evil"], Err("points outside")),
                ("Geth", &["geth.exe -> /bin/sh"], Err("doesn't contain")),
            ] {
                let folder = tempfile::tempdir().unwrap();
                let file = folder.path().join("file");
                let into = folder.path().join("into");
                fs::write(&file, archive(kind, names)).unwrap();
                match (unpack(&file, kind, catalogue.named(client).unwrap(), &into), home) {
                    (Ok(found), Ok(home)) => assert_eq!(found, into.join(home)),
                    (Err(error), Err(words)) => {
                        assert!(error.to_string().contains(words), "{error}")
                    }
                    (found, _) => unreachable!("{kind} {names:?}: {found:?}"),
                }
                assert!(!folder.path().join("evil").exists(), "{kind} {names:?}");
            }
        }
    }
}
