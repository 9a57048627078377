//! The app's connection to a server, with the real `ssh`, `sshd` and `hearth`.
#![cfg(target_os = "linux")]
#![allow(clippy::unwrap_used, clippy::panic, clippy::indexing_slicing, reason = "a test may fail")]

mod booted;
mod laptop;
mod logins;
mod sshd;
mod work;

use hearth_tests::isolation::isolated;

use sshd::Sshd;

hearth_testkit::temporary_home!();

/// All cases share one start of `sshd`, and run while a laptop sleeps for a minute.
// Shows: ssh-overrides
#[test]
#[ignore = "takes a minute, and needs root and sshd"]
fn laptop_uses_a_server_through_openssh() {
    isolated(async {
        let sshd = Sshd::start();
        let asleep = logins::fall_asleep(&sshd).await;

        logins::prompts_reach_the_owner(&sshd).await;
        logins::cancelling_is_no_failed_login(&sshd).await;
        logins::each_failure_has_its_reason(&sshd).await;
        logins::server_gets_no_agent_and_no_port(&sshd).await;
        Box::pin(work::from_an_empty_server_to_a_restored_backup(&sshd)).await;

        logins::wake_up(&sshd, asleep).await;
    });
}
