//! Inhibits sleep on Windows. The execution state belongs to a thread, so a dedicated thread holds
//! it.

use std::sync::mpsc;

use hearth_text::text;
use windows_sys::Win32::System::Power::{
    ES_CONTINUOUS, ES_SYSTEM_REQUIRED, EXECUTION_STATE, SetThreadExecutionState,
};

/// Keeps the computer awake. Dropping it ends the thread that holds the execution state.
pub(crate) struct Lock {
    _thread: mpsc::Sender<()>,
}

pub(crate) async fn lock() -> Result<Lock, String> {
    let (thread, dropped) = mpsc::channel();
    let (answer, accepted) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || {
        let _ = answer.send(set(ES_CONTINUOUS | ES_SYSTEM_REQUIRED));
        // Nothing is ever sent, so this blocks until the `Lock` is dropped.
        let _dropped = dropped.recv();
        set(ES_CONTINUOUS);
    });
    match accepted.await {
        Ok(true) => Ok(Lock { _thread: thread }),
        _ => Err(text!("awake.rejected")),
    }
}

/// Sets the state of this thread. Returns whether Windows accepted it.
#[allow(unsafe_code, reason = "the system has no other way to ask")]
fn set(state: EXECUTION_STATE) -> bool {
    // SAFETY: the function takes a number and uses no memory of this process.
    unsafe { SetThreadExecutionState(state) != 0 }
}
