//! The demo's live view in a terminal, with keys that stop and start operators.

use std::time::Duration;

use anyhow::Context;
use crossterm::event::{Event, EventStream, KeyCode, KeyEvent, KeyEventKind, KeyModifiers};
use futures::StreamExt;
use hearth_demo::{Change, Demo, DemoVerdict, OperatorView, SlotView, State, View};
use hearth_types::Slot;
use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::style::{Color, Modifier, Style, Stylize};
use ratatui::text::{Line, Span, Text};
use ratatui::widgets::{Block, Cell, Paragraph, Row, Table};

use super::plain::blocks;

/// The minimum time between two frames.
const MIN_REDRAW_INTERVAL: Duration = Duration::from_millis(100);
const EMBER: Color = Color::Rgb(255, 155, 94);
const MUTED: Color = Color::DarkGray;
/// The width that the last column needs to fit "✓ in the next block".
const MIN_RESULT_WIDTH: u16 = 20;
const KEY_HELP: [&str; 2] =
    ["Press q to quit.", "Press an operator's number to cut its power, or to start it again."];

/// Shows the demo until `q`, then returns the verdict.
pub(crate) async fn watch(mut demo: Demo) -> anyhow::Result<DemoVerdict> {
    let mut terminal =
        ratatui::try_init().context("cannot draw on this terminal; try hearth demo --slots 12")?;
    // Restores the terminal even if the demo is canceled.
    let guard = TerminalGuard;
    drive(&mut demo, &mut terminal).await?;
    drop(guard);
    Ok(demo.verdict())
}

/// Restores the terminal when dropped.
struct TerminalGuard;

impl Drop for TerminalGuard {
    fn drop(&mut self) {
        ratatui::restore();
    }
}

/// Advances the demo, redraws the view and handles keys, until the user quits or the keys run out.
async fn drive(demo: &mut Demo, terminal: &mut ratatui::DefaultTerminal) -> anyhow::Result<()> {
    let mut keys = EventStream::new();
    let mut redraw = tokio::time::interval(MIN_REDRAW_INTERVAL);
    redraw.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
    loop {
        tokio::select! {
            change = demo.next() => {
                if change == Change::Over {
                    return Ok(());
                }
            }
            _ = redraw.tick() => { terminal.draw(|frame| draw(frame, demo.view()))?; }
            key = keys.next() => match key {
                Some(Ok(Event::Key(key))) if key.kind == KeyEventKind::Press => {
                    if is_quit_key(key) {
                        return Ok(());
                    }
                    if let KeyCode::Char(digit @ '1'..='9') = key.code {
                        demo.toggle(u8::try_from(digit.to_digit(10).unwrap_or_default())?)?;
                    }
                }
                Some(Ok(_)) => {}
                Some(Err(error)) => return Err(error).context("cannot read keyboard input"),
                None => return Ok(()),
            },
        }
    }
}

fn is_quit_key(key: KeyEvent) -> bool {
    let control_c = key.code == KeyCode::Char('c') && key.modifiers.contains(KeyModifiers::CONTROL);
    control_c || matches!(key.code, KeyCode::Char('q') | KeyCode::Esc)
}

fn draw(frame: &mut Frame, view: &View) {
    let footer = footer(frame.area().width);
    let operators = u16::try_from(view.operators.len()).unwrap_or(u16::MAX);
    let [body, foot] = Layout::vertical([Constraint::Fill(1), Constraint::Length(height(&footer))])
        .areas(frame.area());
    let [top, ring, slots] = Layout::vertical([
        Constraint::Length(3 + u16::from(view.izar.is_some())),
        // The borders and the heading take three rows.
        Constraint::Length(operators + 3),
        Constraint::Min(5),
    ])
    .areas(body);

    frame.render_widget(headline(view), top);
    frame.render_widget(operator_table(view), ring);
    frame.render_widget(slot_table(view, slots), slots);
    frame.render_widget(Paragraph::new(footer).fg(MUTED), foot);
}

/// The help for the keys, wrapped to `width`. The layout reserves its rows before those of the
/// tables, so it's never cut off.
fn footer(width: u16) -> Text<'static> {
    KEY_HELP.iter().flat_map(|sentence| wrap(sentence, width)).collect()
}

fn wrap(text: &str, width: u16) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        match lines.last_mut() {
            Some(line) if line.chars().count() + word.chars().count() < usize::from(width) => {
                line.push(' ');
                line.push_str(word);
            }
            _ => lines.push(word.to_owned()),
        }
    }
    lines
}

fn height(text: &Text) -> u16 {
    u16::try_from(text.height()).unwrap_or(u16::MAX)
}

fn headline(view: &View) -> Paragraph<'static> {
    let can_sign = view.running() >= view.threshold;
    let (mark, color) = if can_sign { ("▲ ", EMBER) } else { ("△ ", Color::Red) };
    let line = Line::from(vec![Span::from(mark).fg(color), Span::from(view.sentence()).bold()]);
    let izar = view.izar_sentence().map(|sentence| Line::from(format!("  {sentence}")));
    Paragraph::new(Vec::from_iter([line].into_iter().chain(izar)))
        .block(Block::bordered().title(" Hearth demo: one cluster, real nodes, a simulated chain "))
}

fn operator_table(view: &View) -> Table<'static> {
    let others = view.operators.len().saturating_sub(1);
    let row = |operator: &OperatorView| {
        let (mark, word, style) = match operator.state {
            State::Running => ("●", "online", Style::new().fg(EMBER)),
            State::Starting => ("◐", "starting", Style::new().fg(Color::Yellow)),
            State::Stopped => ("○", "stopped", Style::new().fg(Color::Red)),
        };
        let pid = operator.pid.map_or_else(|| "–".into(), |pid| pid.to_string());
        let signed = operator.last_signed.map_or_else(|| "–".into(), |slot| format!("slot {slot}"));
        Row::new([
            Cell::from(format!("{mark} operator {}", operator.number)).style(style),
            Cell::from(word).style(style),
            Cell::from(format!("{} of {others}", operator.peers.len())),
            Cell::from(signed),
            Cell::from(pid).fg(MUTED),
        ])
    };
    let widths = [
        Constraint::Length(16),
        Constraint::Length(10),
        Constraint::Length(12),
        Constraint::Length(14),
        Constraint::Min(8),
    ];
    Table::new(view.operators.iter().map(row), widths)
        .header(heading(["operator", "state", "peers", "last signed", "process"]))
        .block(Block::bordered().title(" Operators "))
}

fn slot_table(view: &View, area: Rect) -> Table<'static> {
    const FIXED_COLUMNS: [u16; 6] = [5, 6, 5, 8, 9, 9];
    // Each column is followed by a space, and the borders take two more characters.
    let fixed_width = FIXED_COLUMNS.iter().map(|width| width + 1).sum::<u16>() + 2;

    // Widen the signers' column to fit every operator's number, but only with space that the result
    // column can spare.
    let signers_width =
        u16::try_from(join_numbers(view.operators.iter().map(|it| it.number)).len()).unwrap_or(0);
    let [slot, leader, round, decided, submitted, signers] = FIXED_COLUMNS;
    let spare = area.width.saturating_sub(fixed_width + MIN_RESULT_WIDTH);
    let extra = signers_width.saturating_sub(signers).min(spare);
    let result = area.width.saturating_sub(fixed_width + extra);

    let rows = usize::from(area.height.saturating_sub(3));
    let newest = view
        .slots
        .iter()
        .rev()
        .take(rows)
        .map(|(slot, seen)| slot_row(*slot, seen, signers + extra, result));
    let widths =
        [slot, leader, round, decided, submitted, signers + extra, result].map(Constraint::Length);
    Table::new(newest, widths)
        .header(heading([
            "slot",
            "leader",
            "round",
            "decided",
            "submitted",
            "signed by",
            "included",
        ]))
        .block(Block::bordered().title(" Duties, newest first "))
}

/// Builds the row for one slot. The signers and the result wrap within their columns, so that the
/// reason for a missed duty is shown in full.
fn slot_row(slot: Slot, seen: &SlotView, signers_width: u16, result_width: u16) -> Row<'static> {
    let dash = || "–".to_owned();
    // Each operator has its own time, and the table shows the fastest.
    let millis = |times: &std::collections::BTreeMap<u8, u64>| {
        times.values().min().map_or_else(dash, |ms| format!("{ms} ms"))
    };
    let waiting = seen.failures.is_empty() && seen.included < seen.duties;
    let (included, style) = match seen.distance {
        _ if seen.duties == 0 => ("no duty".into(), Style::new().fg(MUTED)),
        Some(distance) if seen.included == seen.duties => {
            let many = if seen.duties > 1 { format!("{} ", seen.duties) } else { String::new() };
            (format!("✓ {many}{}", blocks(distance)), Style::new().fg(Color::Green))
        }
        _ if waiting => ("waiting".into(), Style::new().fg(MUTED)),
        _ => {
            let why = seen.failures.values().next().cloned().unwrap_or_default();
            (format!("✗ missed: {why}"), Style::new().fg(Color::Red))
        }
    };

    let signers =
        if seen.signers.is_empty() { dash() } else { join_numbers(seen.signers.iter().copied()) };
    let signers = Text::from_iter(wrap(&signers, signers_width));
    let included = Text::from_iter(wrap(&included, result_width));
    let row_height = height(&signers).max(height(&included));
    Row::new([
        Cell::from(slot.to_string()),
        Cell::from(seen.leader.map_or_else(dash, |leader| leader.to_string())),
        Cell::from(seen.round.map_or_else(dash, |round| round.to_string())),
        Cell::from(millis(&seen.decided_ms)),
        Cell::from(millis(&seen.submitted_ms)),
        Cell::from(signers),
        Cell::from(included).style(style),
    ])
    .height(row_height)
}

fn join_numbers(numbers: impl Iterator<Item = u8>) -> String {
    numbers.map(|number| number.to_string()).collect::<Vec<_>>().join(" ")
}

fn heading<const N: usize>(names: [&'static str; N]) -> Row<'static> {
    Row::new(names).style(Style::new().fg(MUTED).add_modifier(Modifier::ITALIC))
}

#[cfg(test)]
mod tests {
    use ratatui::buffer::Buffer;
    use ratatui::widgets::Widget as _;

    use super::*;

    #[test]
    fn keys_are_complete_at_any_usual_width() {
        for width in [40, 60, 80, 120] {
            let footer = footer(width);
            assert!(footer.width() <= usize::from(width), "{footer}");
            assert_eq!(footer.to_string().replace('\n', " "), KEY_HELP.join(" "));
        }
    }

    #[test]
    fn reason_for_a_missed_duty_wraps() {
        let failures = [(1, "too few operators took part in the consensus".to_owned())].into();
        let mut seen = SlotView::default();
        seen.duties = 1;
        seen.failures = failures;
        let row = slot_row(Slot::new(1), &seen, 9, MIN_RESULT_WIDTH);

        let mut screen = Buffer::empty(Rect::new(0, 0, 80, 5));
        Table::new([row], [5, 6, 5, 8, 9, 9, MIN_RESULT_WIDTH]).render(screen.area, &mut screen);
        let shown: String = screen.content().iter().map(|cell| cell.symbol()).collect();
        assert!(shown.contains("✗ missed: too few") && shown.contains("consensus"), "{shown}");
    }
}
