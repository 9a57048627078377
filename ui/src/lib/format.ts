// Formats times, numbers and other values for display. For amounts of money, see `money.ts`.

import type { NetworkView } from "$api";

import { count, t } from "./messages";

/** Capitalizes the first letter, for the start of a label or sentence. */
export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

const clockTime = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit" });
const exactTime = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", second: "2-digit" });
const day = new Intl.DateTimeFormat("en-GB", { weekday: "short", day: "numeric", month: "short" });
const date = new Intl.DateTimeFormat("en-GB", { dateStyle: "long", timeZone: "UTC" });
const month = new Intl.DateTimeFormat("en-GB", { month: "long", year: "numeric", timeZone: "UTC" });
const shortDate = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short", timeZone: "UTC" });
const list = new Intl.ListFormat("en-GB");
const integerFormat = new Intl.NumberFormat("en-GB");

/** Local time in hours and minutes. */
export function atClock(ms: number): string {
  return clockTime.format(ms);
}

/** Local time with seconds. */
export function atExactClock(ms: number): string {
  return exactTime.format(ms);
}

/** The local time, preceded by the day unless that's today. */
export function when(ms: number, nowMs: number): string {
  const [then, today] = [day.format(ms), day.format(nowMs)];
  return then === today ? atClock(ms) : `${then}, ${atClock(ms)}`;
}

/** Date with its year: "10 September 2025" for "2025-09-10". */
export function dateText(day: string): string {
  return date.format(Date.parse(day));
}

/** The day in UTC: "27 Nov". */
export function dayText(ms: number): string {
  return shortDate.format(ms);
}

/** Month with its year: "November 2026" for "2026-11". */
export function monthText(name: string): string {
  return month.format(Date.parse(name));
}

/** Duration in its largest useful unit: "40 seconds", "12 minutes", "3 hours", "2 days". */
export function howLong(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  if (seconds < 60) return count("time.seconds", seconds);
  const minutes = Math.round(seconds / 60);
  if (minutes < 60) return count("time.minutes", minutes);
  const hours = Math.round(minutes / 60);
  if (hours < 48) return count("time.hours", hours);
  return count("time.days", Math.round(hours / 24));
}

/** The time since `ms`: "12 minutes ago". It never shows seconds, because many screens only update once a minute. */
export function ago(ms: number, nowMs: number): string {
  const past = nowMs - ms;
  return past < 60_000 ? t("time.now") : t("time.ago", { long: howLong(past) });
}

/** Remaining time: "3:12", "1:04:09". Zero when it is over. */
export function countdown(ms: number): string {
  const seconds = Math.max(0, Math.ceil(ms / 1000));
  const [hours, minutes, rest] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60];
  const pad = (part: number): string => String(part).padStart(2, "0");
  return hours > 0 ? `${hours}:${pad(minutes)}:${pad(rest)}` : `${minutes}:${pad(rest)}`;
}

/** A short duration, such as one within a slot: "250 ms" or "1.25 s". */
export function span(ms: number): string {
  return ms < 1000 ? `${ms} ms` : `${(ms / 1000).toFixed(2)} s`;
}

/** An integer with thousands separators. It accepts strings because the node sends slots as strings. */
export function grouped(number: number | string): string {
  return typeof number === "string" ? integerFormat.format(BigInt(number)) : integerFormat.format(number);
}

/** Shortened hash or key: "0x8d30…9a87". */
export function short(hash: string): string {
  const bare = hash.replace(/^0x/, "");
  return bare.length <= 12 ? `0x${bare}` : `0x${bare.slice(0, 4)}…${bare.slice(-4)}`;
}

/** Epoch of a slot, exact for any size. */
export function epochOf(slot: string, network: NetworkView): string {
  return (BigInt(slot) / BigInt(network.slots_per_epoch)).toString();
}

/** Clock offset with its sign. */
export function offset(ms: number): string {
  if (ms === 0) return "0 ms";
  return ms > 0 ? `+${ms} ms` : `−${-ms} ms`;
}

/** Names in a sentence: "Maya, Priya and Sam". */
export function names(all: readonly string[]): string {
  return list.format(all);
}

/** File size. */
export function bytes(n: number): string {
  if (n < 10_000) return t("size.bytes", { n: grouped(n) });
  if (n < 1e7) return t("size.kb", { n: grouped(Math.round(n / 1e3)) });
  if (n < 1e10) return t("size.mb", { n: grouped(Math.round(n / 1e6)) });
  return t("size.gb", { n: grouped(Math.round(n / 1e9)) });
}
