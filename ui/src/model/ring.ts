import type { OperatorStatus } from "$api";

/** Position on the ring, from -1 to 1 in both directions. */
export type Place = { x: number; y: number; upper: boolean };

/** Positions of the seats: the own seat at the bottom, the others clockwise. */
export function places(seats: readonly OperatorStatus[]): Place[] {
  const mine = Math.max(
    0,
    seats.findIndex((seat) => seat.me),
  );
  return seats.map((_, index) => {
    const turn = ((index - mine + seats.length) % seats.length) / seats.length;
    const angle = Math.PI / 2 + turn * 2 * Math.PI;
    const [x, y] = [Math.cos(angle), Math.sin(angle)];
    return { x, y, upper: y < -0.35 };
  });
}

/** Index that an arrow key leads to. */
export function neighbor(key: string, index: number, seats: number): number | null {
  switch (key) {
    case "ArrowRight":
    case "ArrowDown":
      return (index + 1) % seats;
    case "ArrowLeft":
    case "ArrowUp":
      return (index + seats - 1) % seats;
    case "Home":
      return 0;
    case "End":
      return seats - 1;
    default:
      return null;
  }
}

/** SVG paths of equal arcs, clockwise from the bottom. */
export function arcs(parts: number, radius: number, gapDegrees: number): string[] {
  return Array.from({ length: parts }, (_, index) => {
    const from = 90 + (index * 360) / parts + gapDegrees / 2;
    const to = 90 + ((index + 1) * 360) / parts - gapDegrees / 2;
    const [a, b] = [onCircle(from, radius), onCircle(to, radius)];
    return `M${a.x} ${a.y}A${radius} ${radius} 0 ${to - from > 180 ? 1 : 0} 1 ${b.x} ${b.y}`;
  });
}

export function onCircle(degrees: number, radius: number): { x: number; y: number } {
  const angle = (degrees * Math.PI) / 180;
  const round = (value: number): number => Math.round(value * 100) / 100;
  return { x: round(Math.cos(angle) * radius), y: round(Math.sin(angle) * radius) };
}

/** Flames of the fire, left to right. The middle ones are the tallest. */
export function tongues(count: number): { lean: number; height: number; shift: number }[] {
  return Array.from({ length: count }, (_, index) => {
    const side = count === 1 ? 0 : (index / (count - 1)) * 2 - 1;
    return { lean: side * 20, height: 1 - 0.42 * Math.abs(side) ** 1.4, shift: side };
  });
}
