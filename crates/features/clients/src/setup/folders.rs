//! Decides which folder each path belongs in, and moves binaries away from the databases, where
//! earlier Hearth versions put them.
//!
//! The old binaries aren't copied, because another user may have changed them. They keep running
//! until all of them have been downloaded and verified again. Then both clients restart with the
//! new files and a new Engine API secret.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::{DATA, HOMES, JWT, LOGS, NETWORK, Piece, Setup, Wanted};

/// Hearth's *own folder* for the clients, which holds everything but their databases.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct OwnFolder {
    path: PathBuf,
    /// Paths that belong in this folder but were left next to the databases, until they're deleted.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    left: BTreeSet<PathBuf>,
    /// Whether the clients still run from the paths in `left`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_moving: bool,
}

/// The home directory of the client whose database is at `data`. `None` if that isn't the path of a
/// database.
pub(super) fn home_for(data: &Path) -> Option<PathBuf> {
    Some(Path::new(HOMES).join(data.strip_prefix(DATA).ok()?))
}

impl Setup {
    /// Sets Hearth's own folder, and starts the move if any files were left next to the databases.
    /// `exists` tells whether a relative path exists in the databases' folder.
    pub(crate) fn begin_move(&mut self, path: PathBuf, exists: impl Fn(&Path) -> bool) {
        let is_left = |it: &&PathBuf| path != self.folder && !it.starts_with(DATA) && exists(it);
        let left = BTreeSet::from_iter(self.created.iter().filter(is_left).cloned());
        self.own = Some(OwnFolder { is_moving: !left.is_empty(), left, path });
    }

    pub(crate) fn is_moving(&self) -> bool {
        self.own.as_ref().is_some_and(|own| own.is_moving)
    }

    /// Makes the clients restart with the files in Hearth's own folder.
    pub(crate) fn end_move(&mut self) {
        self.own.iter_mut().for_each(|own| own.is_moving = false);
    }

    /// Whether the clients still run the old copy of this download, next to the databases.
    pub(crate) fn runs_old_copy(&self, piece: &Piece) -> bool {
        self.own.as_ref().is_some_and(|own| own.is_moving && own.left.contains(&piece.target))
    }

    pub(crate) fn own_folder(&self) -> &Path {
        self.own.as_ref().map_or(&self.folder, |own| &own.path)
    }

    /// Resolves a relative path from [`Self::created`]: databases are in the owner's folder, and
    /// everything else is in Hearth's own.
    pub(crate) fn path_of(&self, path: &Path) -> PathBuf {
        if path.starts_with(DATA) { &self.folder } else { self.own_folder() }.join(path)
    }

    /// Like [`Self::path_of`], but during a move it returns the old location that the clients still
    /// use. An absolute path is returned unchanged.
    pub(crate) fn path_in_use(&self, path: &Path) -> PathBuf {
        let is_shared = [JWT, LOGS, NETWORK].map(Path::new).contains(&path);
        let is_old = self.own.as_ref().is_some_and(|own| {
            own.is_moving && (is_shared || own.left.iter().any(|left| path.starts_with(left)))
        });
        if is_old { self.folder.join(path) } else { self.path_of(path) }
    }

    /// The paths next to the databases that the clients no longer need.
    fn leftovers(&self) -> BTreeSet<PathBuf> {
        match &self.own {
            Some(own) if !own.is_moving || self.wanted == Wanted::Removed => own.left.clone(),
            _ => BTreeSet::new(),
        }
    }

    /// Takes the unused paths and the leftovers off the lists, after their deletion.
    pub(crate) fn forget_unused(&mut self) {
        self.created = self.created.intersection(&self.used()).cloned().collect();
        let deleted = self.leftovers();
        if let Some(own) = &mut self.own {
            own.left.retain(|path| !deleted.contains(path));
        }
    }

    /// The full paths that can be deleted once no client is running with them.
    pub(crate) fn deletable(&self) -> Vec<PathBuf> {
        let leftovers = self.leftovers().into_iter().map(|path| self.folder.join(path));
        self.unused().iter().map(|path| self.path_of(path)).chain(leftovers).collect()
    }

    /// Whether a client might still go back to an earlier binary, which the move doesn't download
    /// again.
    pub(crate) fn keeps_earlier_program(&self) -> bool {
        [&self.execution, &self.consensus]
            .iter()
            .any(|it| it.former.is_some() || it.fallback.is_some())
    }
}
