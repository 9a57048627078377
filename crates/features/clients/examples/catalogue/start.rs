//! Unpacks a download as a node does, and starts its program.

use std::env::consts::EXE_SUFFIX;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use hearth_clients::{Recipe, unpack};
use tempfile::TempDir;

/// Longest time for `--version`.
const START_TIME: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const REMEDY: &str =
    "Check the address and the arguments in the recipe, and the libraries that the maker requires.";

/// Files of a download. They are removed when this is dropped.
pub(crate) struct Unpacked {
    /// It also stands for `{tmp}`.
    scratch: TempDir,
    home: PathBuf,
    program: PathBuf,
}

impl Unpacked {
    pub(crate) fn new(
        file: &Path,
        name: &str,
        recipe: &Recipe,
        system: &str,
        scratch: TempDir,
    ) -> Result<Self> {
        let mut recipe = recipe.clone();
        // The library adds only the ending of this system.
        if system.starts_with("windows") && !cfg!(windows) {
            recipe.program.push_str(".exe");
        }
        let home = unpack(file, name, &recipe, &scratch.path().join("files"));
        let home = home.with_context(|| format!("Cannot unpack {name}. Compare `program` with its files."))?;
        Ok(Self { program: home.join(format!("{}{EXE_SUFFIX}", recipe.program)), scratch, home })
    }

    /// Command for its own program.
    pub(crate) fn command(&self, recipe: &Recipe) -> Command {
        self.prepare(&self.program, recipe)
    }

    /// Command for a runtime, with the arguments up to the main class. `None`: there is no such class.
    pub(crate) fn through(&self, runtime: &Self, recipe: &Recipe) -> Option<Command> {
        let always = recipe.arguments.0.get("always")?;
        let main_class = always.iter().position(|argument| argument == "-cp")? + 2;
        let mut command = self.prepare(&runtime.program, recipe);
        command.args(always.get(..=main_class)?.iter().map(|template| self.fill(template)));
        Some(command)
    }

    fn prepare(&self, program: &Path, recipe: &Recipe) -> Command {
        let mut command = Command::new(program);
        let tmp = self.scratch.path();
        if cfg!(unix) {
            command.env_clear().envs(std::env::var_os("PATH").map(|path| ("PATH", path)));
        }
        command.current_dir(tmp).env("HOME", tmp).env("TMPDIR", tmp);
        command.envs(recipe.environment.iter().map(|(name, template)| (name, self.fill(template))));
        command
    }

    fn fill(&self, template: &str) -> String {
        let home = self.home.to_string_lossy();
        let tmp = self.scratch.path().to_string_lossy();
        template.replace("{home}", &home).replace("{tmp}", &tmp)
    }

    /// Runs a command with `--version`, and returns its output.
    pub(crate) fn version(&self, mut command: Command) -> Result<String> {
        // A full pipe would block the program.
        let path = self.scratch.path().join("output");
        let file = File::create(&path)?;
        command.arg("--version").stdin(Stdio::null()).stdout(file.try_clone()?).stderr(file);
        let status = wait_for(command).with_context(|| format!("The program does not start. {REMEDY}"))?;
        let output = String::from_utf8_lossy(&fs::read(path)?).trim().to_owned();
        ensure!(status.success(), "The program does not start ({status}). {REMEDY}\n{output}");
        Ok(output)
    }
}

fn wait_for(mut command: Command) -> io::Result<ExitStatus> {
    let began = Instant::now();
    let mut child = loop {
        match command.spawn() {
            // A process that another thread is starting can still have the new file open.
            Err(error) if error.kind() == io::ErrorKind::ExecutableFileBusy && began.elapsed() < START_TIME => {
                sleep(POLL_INTERVAL);
            }
            child => break child?,
        }
    };
    while began.elapsed() < START_TIME {
        if let Some(status) = child.try_wait()? {
            return Ok(status);
        }
        sleep(POLL_INTERVAL);
    }
    child.kill()?;
    child.wait()?;
    Err(io::ErrorKind::TimedOut.into())
}
