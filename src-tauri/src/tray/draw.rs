//! Draws the tray icon: a flame that shows the node's health. Each state has its own shape, so that
//! it can be recognized without color. No I/O.
//!
//! The shapes match those in the UI (`ui/src/components/Flame.svelte`), and use the same 24 by 24
//! coordinate system.

use hearth_api::health::HealthState;
use tiny_skia::{
    BlendMode, Color, FillRule, LineCap, LineJoin, Paint, Path, PathBuilder, Pixmap, Stroke,
    Transform,
};

use super::model::Icon;

/// The icon's width and height in pixels. The largest panels show this size, and smaller ones can
/// halve it.
pub(super) const SIZE: u32 = 64;
/// The width and height of the coordinate system that the shapes use.
const VIEW_BOX_SIZE: f32 = 24.0;

/// Colors that are visible on light and dark panels.
const EMBER: [u8; 3] = [0xe0, 0x6a, 0x2b];
const AMBER: [u8; 3] = [0xe8, 0xa3, 0x17];
const RED: [u8; 3] = [0xe0, 0x4b, 0x45];
const GRAY: [u8; 3] = [0x9a, 0x93, 0x8c];

/// Draws the icon, and returns its RGBA pixels row by row. `turn` animates
/// [`HealthState::Working`], by rotating the arc around the flame by that many quarter turns.
pub(super) fn draw(icon: Icon, turn: u8) -> Vec<u8> {
    let Some(mut canvas) = Pixmap::new(SIZE, SIZE) else { return Vec::new() };
    match icon {
        Icon::NoConnection => {
            fill(&mut canvas, PathBuilder::from_circle(12.0, 12.0, 10.5), AMBER);
            erase(&mut canvas, question_hook());
            erase(&mut canvas, PathBuilder::from_circle(12.0, 17.6, 1.6));
        }
        Icon::Health(HealthState::Unknown) => {
            for (x, y) in [(5.0, 16.5), (12.0, 15.0), (19.0, 16.5)] {
                fill(&mut canvas, PathBuilder::from_circle(x, y, 2.9), GRAY);
            }
        }
        Icon::Health(HealthState::NotSigning) => {
            stroke_line(&mut canvas, flame(), RED, 0);
            stroke_line(&mut canvas, slash(), RED, 0);
        }
        Icon::Health(HealthState::Working) => {
            fill(&mut canvas, flame(), EMBER);
            stroke_line(&mut canvas, spinner_arc(), EMBER, turn);
        }
        Icon::Health(HealthState::Healthy) => fill(&mut canvas, flame(), EMBER),
        Icon::Health(HealthState::Degraded) => {
            fill(&mut canvas, flame(), EMBER);
            erase(&mut canvas, notch());
        }
        Icon::Health(HealthState::NeedsYou) => {
            fill(&mut canvas, flame(), EMBER);
            erase(&mut canvas, PathBuilder::from_circle(18.6, 5.4, 5.4));
            fill(&mut canvas, PathBuilder::from_circle(18.6, 5.4, 3.8), AMBER);
        }
    }

    canvas
        .pixels()
        .iter()
        .map(|pixel| pixel.demultiply())
        .flat_map(|c| [c.red(), c.green(), c.blue(), c.alpha()])
        .collect()
}

fn flame() -> Option<Path> {
    let mut path = PathBuilder::new();
    path.move_to(12.4, 1.8);
    path.cubic_to(12.9, 5.7, 18.5, 8.1, 18.5, 14.1);
    path.cubic_to(18.5, 17.69, 15.59, 20.6, 12.0, 20.6);
    path.cubic_to(8.41, 20.6, 5.5, 17.69, 5.5, 14.1);
    path.cubic_to(5.5, 11.2, 7.0, 9.2, 8.5, 7.6);
    path.cubic_to(8.7, 9.3, 9.4, 10.4, 10.4, 11.0);
    path.cubic_to(10.2, 7.6, 11.0, 4.4, 12.4, 1.8);
    path.close();
    path.finish()
}

/// The wedge that is cut out of the flame when the node is degraded.
fn notch() -> Option<Path> {
    let mut path = PathBuilder::new();
    path.move_to(21.0, 7.2);
    path.line_to(12.4, 12.5);
    path.line_to(21.0, 16.8);
    path.close();
    path.finish()
}

fn slash() -> Option<Path> {
    let mut path = PathBuilder::new();
    path.move_to(3.5, 3.5);
    path.line_to(20.5, 20.5);
    path.finish()
}

/// Outline of a question mark without its dot.
fn question_hook() -> Option<Path> {
    let mut path = PathBuilder::new();
    path.move_to(8.6, 9.2);
    path.cubic_to(8.6, 4.9, 15.4, 4.9, 15.4, 9.2);
    path.cubic_to(15.4, 11.6, 12.0, 11.4, 12.0, 13.8);

    let stroke = Stroke { width: 2.6, line_cap: LineCap::Round, ..Stroke::default() };
    path.finish()?.stroke(&stroke, scale().sx)
}

/// Quarter of a circle around the flame.
fn spinner_arc() -> Option<Path> {
    let mut path = PathBuilder::new();
    path.move_to(12.0, 1.2);
    path.cubic_to(17.96, 1.2, 22.8, 6.04, 22.8, 12.0);
    path.finish()
}

fn scale() -> Transform {
    let factor = SIZE as f32 / VIEW_BOX_SIZE;
    Transform::from_scale(factor, factor)
}

fn fill(canvas: &mut Pixmap, path: Option<Path>, color: [u8; 3]) {
    if let Some(path) = path {
        canvas.fill_path(&path, &paint(color), FillRule::Winding, scale(), None);
    }
}

fn erase(canvas: &mut Pixmap, path: Option<Path>) {
    if let Some(path) = path {
        let mut eraser = paint([0; 3]);
        eraser.blend_mode = BlendMode::Clear;
        canvas.fill_path(&path, &eraser, FillRule::Winding, scale(), None);
    }
}

/// Strokes a path, rotated around the icon's center by `quarters` quarter turns.
fn stroke_line(canvas: &mut Pixmap, path: Option<Path>, color: [u8; 3], quarters: u8) {
    if let Some(path) = path {
        let stroke = Stroke {
            width: 2.0,
            line_cap: LineCap::Round,
            line_join: LineJoin::Round,
            ..Stroke::default()
        };
        let turned = Transform::from_rotate_at(
            f32::from(quarters) * 90.0,
            VIEW_BOX_SIZE / 2.0,
            VIEW_BOX_SIZE / 2.0,
        );
        canvas.stroke_path(&path, &paint(color), &stroke, turned.post_concat(scale()), None);
    }
}

fn paint([red, green, blue]: [u8; 3]) -> Paint<'static> {
    let mut paint = Paint { anti_alias: true, ..Paint::default() };
    paint.set_color(Color::from_rgba8(red, green, blue, 0xff));
    paint
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: [Icon; 7] = [
        Icon::NoConnection,
        Icon::Health(HealthState::Healthy),
        Icon::Health(HealthState::Degraded),
        Icon::Health(HealthState::NeedsYou),
        Icon::Health(HealthState::Working),
        Icon::Health(HealthState::Unknown),
        Icon::Health(HealthState::NotSigning),
    ];

    /// Pixels that are covered, in any color.
    fn shape(icon: Icon, turn: u8) -> Vec<bool> {
        draw(icon, turn).as_chunks().0.iter().map(|[_, _, _, alpha]| *alpha > 127).collect()
    }

    #[test]
    fn each_state_has_a_distinct_shape() {
        let shapes = ALL.map(|icon| shape(icon, 0));
        for (index, one) in shapes.iter().enumerate() {
            assert_eq!(one.len(), (SIZE * SIZE) as usize);
            for other in shapes.iter().skip(index + 1) {
                let differ = one.iter().zip(other).filter(|(one, other)| one != other).count();
                // Three percent of the pixels. A panel shows a ninth of them.
                assert!(differ > one.len() * 3 / 100, "{index}: only {differ} pixels differ");
            }
        }
    }

    #[test]
    fn working_icon_rotates() {
        let turned = [0, 1, 2, 3].map(|turn| shape(Icon::Health(HealthState::Working), turn));
        assert!(turned.windows(2).all(|two| two[0] != two[1]));
        assert_eq!(
            shape(Icon::Health(HealthState::Healthy), 0),
            shape(Icon::Health(HealthState::Healthy), 3)
        );
    }
}
