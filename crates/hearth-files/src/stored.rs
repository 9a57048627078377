//! Files that only Hearth writes. One that cannot be read is not one that is missing.

use std::io;
use std::path::Path;

/// Content of a file. `None`: there is no such file.
///
/// Errors: any other one of the system. The caller must not replace the file then.
pub fn read_stored(path: &Path) -> io::Result<Option<Vec<u8>>> {
    match std::fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        read => read.map(Some),
    }
}
