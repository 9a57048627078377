//! Stores ended alerts with their causes, for the monthly report.
//!
//! They have their own table, so that older versions can still open the file.

use hearth_api::alerts::Alert;
use hearth_types::HOUR_MS;
use rusqlite::params;

use super::store::{Store, number};

pub(super) const TABLE: &str = "
    CREATE TABLE IF NOT EXISTS alerts (
        key TEXT NOT NULL PRIMARY KEY, hour INTEGER NOT NULL, alert TEXT NOT NULL) WITHOUT ROWID;
";

/// Most alerts in a reply.
const MAX_ALERTS: i64 = 200;

impl Store {
    /// Stores or replaces an ended alert, without its steps.
    pub(crate) fn keep_alert(&self, alert: &Alert) -> rusqlite::Result<()> {
        let ended = alert.without_steps();
        let text = serde_json::to_string(&ended)
            .map_err(|error| rusqlite::Error::ToSqlConversionFailure(Box::new(error)))?;
        let hour = number(ended.resolved_ms.unwrap_or(ended.since_ms) / HOUR_MS);

        // `Alert::key` won't do here, because it's the same for all events of one kind, such as
        // each night on which the computer slept.
        let key = format!("{}/{}", ended.kind.subject(ended.cluster), ended.since_ms);
        let insert = "INSERT OR REPLACE INTO alerts (key, hour, alert) VALUES (?1, ?2, ?3)";
        self.connection.execute(insert, params![key, hour, text]).map(|_| ())
    }

    /// Ended alerts, newest first.
    pub(crate) fn alerts(&self) -> rusqlite::Result<Vec<Alert>> {
        let mut statement =
            self.connection.prepare("SELECT alert FROM alerts ORDER BY hour DESC LIMIT ?1")?;
        let texts = statement.query_map([MAX_ALERTS], |row| row.get::<_, String>(0))?;
        let texts = texts.collect::<rusqlite::Result<Vec<_>>>()?;

        // Skips alerts in the format of another version.
        let mut alerts: Vec<Alert> =
            texts.iter().filter_map(|text| serde_json::from_str(text).ok()).collect();
        alerts.sort_by_key(|alert| std::cmp::Reverse(alert.resolved_ms));
        Ok(alerts)
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::alerts::AlertKind;
    use serde_json::json;

    use super::*;

    fn alert(resolved_ms: u64, cause: Option<&str>) -> Alert {
        serde_json::from_value(json!({"kind": {"code": "other_chain"}, "cluster": null, "severity": "warning",
            "since_ms": resolved_ms - 1, "recovering_since_ms": null, "resolved_ms": resolved_ms, "title": "t",
            "text": "", "action": null, "why": "", "rests": null, "cause": cause}))
        .unwrap()
    }

    #[test]
    fn ended_alerts_and_their_causes_survive_a_restart() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("history.sqlite");
        let store = Store::open(&path).unwrap();
        for ended in [alert(5, None), alert(9, None), alert(5, Some("The router restarted."))] {
            store.keep_alert(&ended).unwrap();
        }
        drop(store);
        let alerts = Store::open(&path).unwrap().alerts().unwrap();
        assert_eq!(alerts, [alert(9, None), alert(5, Some("The router restarted."))]);
    }

    #[test]
    fn later_absence_does_not_replace_an_earlier_one() {
        let folder = tempfile::tempdir().unwrap();
        let store = Store::open(&folder.path().join("history.sqlite")).unwrap();
        let kind = AlertKind::NodeAway {
            minutes: 480,
            asleep: true,
            missed: 0,
            unknown: 0,
            unknown_epochs: 0,
        };
        let nights =
            [9, 5].map(|resolved_ms| Alert { kind: kind.clone(), ..alert(resolved_ms, None) });
        nights.iter().for_each(|night| store.keep_alert(night).unwrap());
        assert_eq!(store.alerts().unwrap(), nights);
    }
}
