//! Brings the tables of an earlier version of Hearth up to date.

use rusqlite::Connection;

/// Migrates the main tables from version 1, which had no on-chain results.
pub(super) const FROM_VERSION_1: &str = "
    ALTER TABLE validators ADD COLUMN sent INTEGER NOT NULL DEFAULT 0;
    ALTER TABLE validators ADD COLUMN included INTEGER NOT NULL DEFAULT 0;
    ALTER TABLE validators ADD COLUMN delay INTEGER NOT NULL DEFAULT 0;
    UPDATE validators SET sent = done;
";

/// Adds the columns `moved` and `estimated` to the earnings, if they're missing.
pub(super) fn add_earnings_columns(connection: &Connection) -> rusqlite::Result<()> {
    if connection.prepare("SELECT moved FROM earnings").is_err() {
        connection
            .execute_batch("ALTER TABLE earnings ADD COLUMN moved INTEGER NOT NULL DEFAULT 0")?;
    }
    if connection.prepare("SELECT estimated FROM earnings").is_err() {
        connection.execute_batch("ALTER TABLE earnings ADD COLUMN estimated INTEGER")?;
    }
    Ok(())
}
