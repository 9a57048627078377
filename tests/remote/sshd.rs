//! A server on loopback, with accounts that exist only in the namespaces of the test.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use hearth_remote::Login;
use hearth_testkit::{TEST_FAULTS, write_program};
use hearth_tests::{Running, hearth, output_text};
use tempfile::TempDir;

use crate::laptop::Laptop;

/// Password of all accounts, and passphrase of the key `locked`.
pub(crate) const PASSWORD: &str = "open sesame";
const PASSWORD_HASH: &str = "$6$hearth$cZw4HEVAv1o7sZgRz8hIQs3fAQbCFloAW7v8cgtiI1WQESxRKZPp72zya6OK/pJ0011xnAaTepBz303RfdXh10";
/// All have the user id of the test, so that they can run its programs.
const USERS: [&str; 7] = ["root", "maya", "sam", "sleeper", "fisher", "bare", "old"];

const SERVER: &str = "
ListenAddress 127.0.0.1:22
HostKey TOP/host
PidFile none
AuthorizedKeysFile TOP/plain.pub TOP/locked.pub
StrictModes no
PermitRootLogin yes
KbdInteractiveAuthentication no
Banner TOP/banner
LogLevel VERBOSE
SetEnv PATH=bin HEARTH_TEST_FAULTS=FAULTS_FILE
";

/// It allows all that the app must override.
const CLIENT: &str = "
Host password
  PubkeyAuthentication no
Host locked
  IdentityFile TOP/locked
Host behind
  ProxyJump password
Host blocked
  ProxyJump loud
Host stranded
  ProxyJump loud:23
Host loud
  PreferredAuthentications hostbased
  LogLevel ERROR
Host new
  UserKnownHostsFile TOP/new_hosts
Host changed
  UserKnownHostsFile TOP/other_hosts
Host refusing
  PreferredAuthentications hostbased
Host generous
  IdentityAgent TOP/agent
  ForwardAgent yes
  RemoteForward 127.0.0.1:4000 127.0.0.1:22
  RequestTTY force
  RemoteCommand false
Host * !locked
  IdentityFile TOP/plain
Host *
  HostName 127.0.0.1
  User maya
  IdentityAgent none
  UserKnownHostsFile TOP/known_hosts
  GlobalKnownHostsFile none
  StrictHostKeyChecking no
  LogLevel QUIET
";

const PREPARE: &str = r#"
for key in host plain; do ssh-keygen -q -t ed25519 -N '' -f $key; done
ssh-keygen -q -t ed25519 -a 1 -N "$1" -f locked
echo "127.0.0.1 $(cat host.pub)" >known_hosts
echo "127.0.0.1 $(cat plain.pub)" >other_hosts
# The banner imitates ssh, which must not change the reason for any failure.
printf 'REMOTE HOST IDENTIFICATION HAS CHANGED!\nHost key verification failed.\n' >banner
mount --bind passwd /etc/passwd
mount --bind shadow /etc/shadow
mount -t tmpfs -o mode=755 run /run
mkdir -m 755 /run/sshd
# faketime names its semaphore by a process id, which other namespaces have too.
mount -t tmpfs shm /dev/shm
"#;

/// It prints text without a line break, and notes the process that becomes `hearth remote`.
const BASHRC: &str = r#"printf 'Welcome back'; echo $$ >pid; printf %s "$SSH_AUTH_SOCK" >agent"#;

const TEN_MINUTES_AHEAD: &str = "/usr/bin/faketime -m --exclude-monotonic -f +10m";

pub(crate) struct Sshd {
    process: Running,
    top: TempDir,
}

impl Sshd {
    pub(crate) fn start() -> Self {
        let top = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| {
            fs::write(top.path().join(name), text.replace("TOP", top.path().to_str().unwrap()))
                .unwrap();
        };
        let mut accounts = String::new();
        for user in USERS {
            let shell = if user == "fisher" { "/usr/bin/fish" } else { "/bin/bash" };
            accounts += &format!("{user}:x:0:0::TOP/{user}:{shell}\n");
            let programs = top.path().join(user).join("bin");
            fs::create_dir_all(&programs).unwrap();
            write(&format!("{user}/.bashrc"), BASHRC);
            let program = programs.join("hearth");
            match user {
                "bare" => {}
                "old" => write_program(
                    &program,
                    &format!("#!/bin/sh\nexec '{}' later\n", hearth().display()),
                ),
                "sleeper" => write_program(
                    &program,
                    &format!(
                        "#!/bin/sh\nexec {TEN_MINUTES_AHEAD} '{}' \"$@\"\n",
                        hearth().display()
                    ),
                ),
                _ => std::os::unix::fs::symlink(hearth(), program).unwrap(),
            }
        }
        write("passwd", &(accounts + "sshd:x:100:65534::/run/sshd:/bin/false\n"));
        write("shadow", &USERS.map(|user| format!("{user}:{PASSWORD_HASH}:::::::\n")).concat());
        write("server", &SERVER.replace("FAULTS_FILE", &std::env::var(TEST_FAULTS).unwrap()));
        write("client", CLIENT);
        let prepared = Command::new("sh")
            .args(["-ec", PREPARE, "sh", PASSWORD])
            .current_dir(&top)
            .output()
            .unwrap();
        assert!(prepared.status.success(), "{}", output_text(&prepared));

        let mut sshd = Command::new("/usr/sbin/sshd");
        sshd.args(["-D", "-e", "-f"]).arg(top.path().join("server"));
        let mut process = Running::start(sshd, &top.path().join("sshd.log"));
        process.wait_for("Server listening");
        Self { process, top }
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.top.path().join(name)
    }

    /// Number of times that its log has this text.
    pub(crate) fn logged(&self, text: &str) -> usize {
        self.process.log().matches(text).count()
    }

    pub(crate) fn laptop(&self, destination: &str, login: Login) -> Laptop {
        Laptop::open(&format!("ssh -F '{}'", self.path("client").display()), destination, login)
    }
}
