//! Draws the main figures of one run as an SVG bar chart.

use super::line_up::{LineUp, Program};
use super::period::{CPU_TIME, RESIDENT_MEMORY};
use super::report::Run;
use super::table::{Column, shown};

/// The title of each panel, and the name of its figure in the table.
const PANELS: [(&str, &str); 4] = [
    ("Median attestation latency, ms", "attestation, p50, ms (× limit)"),
    ("Median block latency, ms", "block without the beacon node's time, p50, ms (× limit)"),
    ("CPU time per node and slot, ms", CPU_TIME),
    ("Resident memory per node, MiB", RESIDENT_MEMORY),
];
const PANELS_PER_ROW: usize = 2;

// Sizes in pixels.
const MARGIN: usize = 16;
const LINE_HEIGHT: usize = 22;
const BAR_HEIGHT: usize = 14;
const PANEL_WIDTH: usize = 400;
const LABEL_WIDTH: usize = 175;
const LONGEST_BAR: f64 = 180.0;

const HEARTH_COLOR: &str = "#d9622b";
const OTHER_COLOR: &str = "#8a939e";

/// Draws the period with all operators online. `caption` describes the conditions.
pub(super) fn draw(run: &Run, caption: &str) -> String {
    // Each panel has a title, a line for each bar, and an empty line.
    let panel_height = (run.len() + 2) * LINE_HEIGHT;
    let notes_y = MARGIN + PANELS.len().div_ceil(PANELS_PER_ROW) * panel_height + LINE_HEIGHT / 2;
    let notes: Vec<String> = std::iter::once(caption.to_owned()).chain(warnings(run)).collect();
    let width = 2 * MARGIN + PANELS_PER_ROW * PANEL_WIDTH;
    let height = notes_y + (notes.len() - 1) * LINE_HEIGHT + MARGIN;

    let mut lines = vec![
        format!(
            r##"<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" font-family="sans-serif" font-size="13" fill="#1f2328">"##
        ),
        // The background keeps the text readable on a dark page.
        r#"<rect width="100%" height="100%" rx="8" fill="white"/>"#.to_owned(),
    ];
    for (position, (title, figure)) in PANELS.into_iter().enumerate() {
        let x = MARGIN + position % PANELS_PER_ROW * PANEL_WIDTH;
        let y = MARGIN + position / PANELS_PER_ROW * panel_height + BAR_HEIGHT;
        lines.push(format!(r#"<g transform="translate({x} {y})">"#));
        lines.push(format!(r#"<text font-weight="bold">{title}</text>"#));
        lines.extend(bars(run, figure));
        lines.push("</g>".to_owned());
    }
    for (y, note) in (notes_y..).step_by(LINE_HEIGHT).zip(notes) {
        lines.push(format!(r#"<text x="{MARGIN}" y="{y}">{note}</text>"#));
    }
    lines.push("</svg>\n".to_owned());
    lines.join("\n")
}

/// The warnings about the measurement, such as missed duties or saturated cores.
fn warnings(run: &Run) -> impl Iterator<Item = String> {
    run.iter().flat_map(|(_, columns)| {
        let Column { name, warnings, .. } = &columns[0];
        warnings.iter().map(move |warning| format!("{name}: {warning}"))
    })
}

/// Draws one labeled bar for each line-up. The scale starts at zero.
fn bars(run: &Run, figure: &str) -> Vec<String> {
    let values = run.iter().filter_map(|(_, columns)| columns[0].value(figure));
    let largest = values.fold(f64::MIN_POSITIVE, f64::max);

    let mut bars = Vec::new();
    for (line, (line_up, columns)) in (1..).zip(run) {
        let name = &columns[0].name;
        let value = columns[0].value(figure);
        let length = value.map_or(0, |value| (LONGEST_BAR * value / largest).round() as usize);
        let number = value.map_or_else(|| "–".to_owned(), shown);

        let baseline = line * LINE_HEIGHT;
        let top = baseline + 2 - BAR_HEIGHT;
        let number_x = LABEL_WIDTH + length + 6;
        let color = color(*line_up);
        bars.extend([
            format!(r#"<text y="{baseline}">{name}</text>"#),
            format!(
                r#"<rect x="{LABEL_WIDTH}" y="{top}" width="{length}" height="{BAR_HEIGHT}" fill="{color}"/>"#
            ),
            format!(r#"<text x="{number_x}" y="{baseline}">{number}</text>"#),
        ]);
    }
    bars
}

fn color(line_up: LineUp) -> &'static str {
    let is_only_hearth = line_up.programs().iter().all(|program| *program == Program::Hearth);
    if is_only_hearth { HEARTH_COLOR } else { OTHER_COLOR }
}

#[test]
fn bars_are_to_scale_and_a_missed_duty_has_none() {
    use super::table::MISSED_DUTY_TIME;

    let measured = |line_up: LineUp, latency_ms: f64| {
        let mut column = Column::new(line_up.name());
        column.add_times("attestation", &[latency_ms], 100.0);
        (line_up, vec![column])
    };
    let run = vec![
        measured(LineUp::Cluster, 120.0),
        measured(LineUp::Charon, 360.0),
        measured(LineUp::SsvNode, MISSED_DUTY_TIME),
    ];

    let drawn = bars(&run, PANELS[0].1);
    for (bar, (width, number)) in drawn.chunks(3).zip([(60, "120"), (180, "360"), (0, "–")]) {
        assert!(bar[1].contains(&format!(r#"width="{width}""#)), "{bar:?}");
        assert!(bar[2].ends_with(&format!(">{number}</text>")), "{bar:?}");
    }
    assert_eq!(drawn.len(), 9);
}
