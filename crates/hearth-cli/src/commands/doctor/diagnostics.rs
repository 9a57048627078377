//! `hearth doctor report`: a diagnostics file to share when asking for help, with secrets and
//! addresses removed. Hearth never sends it anywhere.

mod collect;
mod redact;
mod settings;

use std::io::{Cursor, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, bail};
use clap::Args;
use hearth_files::write::create;
use jiff::ZonedDateTime;
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use crate::given::path;
use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::output::print_json;
use collect::{ReportFile, collect};

/// Options of `hearth doctor report`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// The zip file to create. Default: hearth-report-TIME.zip in the current directory
    #[arg(value_parser = path())]
    file: Option<PathBuf>,
    /// Print the report instead of writing a file.
    #[arg(long, conflicts_with = "file")]
    preview: bool,
    #[command(flatten)]
    node: NodeArguments,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let files = collect(&arguments.node).await?;

        let path = if arguments.preview {
            None
        } else {
            Some(arguments.file.clone().unwrap_or_else(default_report_path))
        };
        if let Some(path) = &path {
            write(path, &files)?;
        }

        if arguments.node.json {
            let file = path.map(|path| path.display().to_string());
            print_json(&serde_json::json!({ "file": file, "files": files }));
        } else if let Some(path) = path {
            let names: Vec<_> = files.iter().map(|file| file.name).collect();
            output::line(format!(
                "Wrote {} with {}.\nSecrets, keys and addresses have been redacted. Review the \
                 files before you share them.",
                path.display(),
                names.join(", ")
            ));
        } else {
            for ReportFile { name, text } in &files {
                output::verbatim(format!("=== {name}\n{text}\n"));
            }
        }
        Ok(ExitCode::SUCCESS)
    })
}

fn default_report_path() -> PathBuf {
    PathBuf::from(format!("hearth-report-{}.zip", ZonedDateTime::now().strftime("%Y%m%d-%H%M%S")))
}

/// Writes the zip file with permissions for the user alone. Never overwrites an existing file.
fn write(path: &Path, files: &[ReportFile]) -> anyhow::Result<()> {
    match create(path, &archive(files)?, 0o600) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            bail!("{} already exists and was not changed", path.display())
        }
        written => written.with_context(|| format!("cannot write {}", path.display())),
    }
}

fn archive(files: &[ReportFile]) -> anyhow::Result<Vec<u8>> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for ReportFile { name, text } in files {
        zip.start_file(*name, SimpleFileOptions::default())?;
        zip.write_all(text.as_bytes())?;
    }
    Ok(zip.finish()?.into_inner())
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use zip::ZipArchive;

    use super::*;

    #[test]
    fn report_has_its_files_and_replaces_no_other() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("report.zip");
        let file = |name, text: &str| ReportFile { name, text: text.to_owned() };
        write(&path, &[file("about.txt", "Hearth 1.2.3"), file("log.txt", "é\n")]).unwrap();
        let mut report = ZipArchive::new(std::fs::File::open(&path).unwrap()).unwrap();
        let mut text = String::new();
        report.by_name("log.txt").unwrap().read_to_string(&mut text).unwrap();
        assert_eq!((report.len(), text.as_str()), (2, "é\n"));
        let refused = write(&path, &[]).unwrap_err().to_string();
        assert!(refused.ends_with("already exists and was not changed"), "{refused}");
    }
}
