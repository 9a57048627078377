//! Runs a scan of SSV's contract on a thread of its own, so that it can't block other async tasks.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tokio::sync::oneshot;

use crate::error::RegistryError;
use crate::reader::Progress;

/// Tells the thread to stop when it's dropped.
struct StopFlag(Arc<AtomicBool>);

impl Drop for StopFlag {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Runs `read` on a new thread, and returns its result.
///
/// Dropping the future makes the progress callback return `false`, which ends the read after its
/// current request. The node doesn't wait for the thread when it shuts down.
pub async fn read_chain<T: Send + 'static, E: From<RegistryError> + Send + 'static>(
    read: impl FnOnce(Progress<'_>) -> Result<T, E> + Send + 'static,
) -> Result<T, E> {
    let (reply, result) = oneshot::channel();
    let stop = StopFlag(Arc::default());
    let is_stopped = Arc::clone(&stop.0);

    let work = move || {
        let _ = reply.send(read(&mut |_, _| !is_stopped.load(Ordering::Relaxed)));
    };
    std::thread::Builder::new().name("ssv".into()).spawn(work).map_err(RegistryError::System)?;

    let result = result.await;
    drop(stop);
    result.unwrap_or_else(|_| {
        Err(RegistryError::System(io::Error::other("the check panicked")).into())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn reader_that_panics_is_an_error() {
        let failed = read_chain(|_| -> Result<(), RegistryError> { panic!("a fault") }).await;
        assert!(matches!(failed, Err(RegistryError::System(_))), "{failed:?}");
    }
}
