import { enumerate as enumerateAll, grouped } from "@rollcall/core/internal";

/** `a, b and 3 more`. */
export function enumerate(items: readonly string[], atMost = 3): string {
  return enumerateAll(items, atMost);
}

/** The incarnation in `system@host:port#id`. */
export function idOf(node: string): string {
  return node.slice(node.lastIndexOf("#") + 1);
}

const UNITS = [
  [86_400_000, "d"],
  [3_600_000, "h"],
  [60_000, "min"],
  [1_000, "s"],
] as const;

/** `3 s`, `4 min`, `2 h 10 min`: up to two units, the second one only for hours and days. */
export function duration(ms: number): string {
  const index = UNITS.findIndex(([size]) => ms >= size);
  const unit = UNITS[index];
  if (unit === undefined) return "0 s";
  const [size, name] = unit;
  const whole = Math.floor(ms / size);
  const next = size >= 3_600_000 ? UNITS[index + 1] : undefined;
  const rest = next === undefined ? 0 : Math.floor((ms - whole * size) / next[0]);
  return rest === 0 ? `${whole} ${name}` : `${whole} ${name} ${rest} ${next?.[1]}`;
}

/** `40 µs`, `0.4 ms`, `12 ms`, `1.5 s`. */
export function latency(ms: number): string {
  if (ms < 0.1) return `${Math.round(1_000 * ms)} µs`;
  if (ms >= 1_000) return `${(ms / 1_000).toFixed(1)} s`;
  return `${ms < 9.95 ? ms.toFixed(1) : Math.round(ms)} ms`;
}

/** `84 MB`. */
export function megabytes(bytes: number): string {
  return `${grouped(Math.round(bytes / 1_000_000))} MB`;
}

/** `300 B`, `12 kB`, `84 MB`. */
export function size(bytes: number): string {
  if (bytes < 10_000) return `${grouped(Math.round(bytes))} B`;
  return bytes < 10_000_000 ? `${grouped(Math.round(bytes / 1_000))} kB` : megabytes(bytes);
}

/** `part` of `whole` in percent, without rounding a few to none. */
export function percent(part: number, whole: number): string {
  const share = whole === 0 ? 0 : (100 * part) / whole;
  return share > 0 && share < 1 ? "< 1 %" : `${Math.round(share)} %`;
}

const TIME = { hour: "2-digit", minute: "2-digit", second: "2-digit" } as const;
/** Created on first use, because the first formatter of a process loads the data of the locale, which slows the start. */
let today: Intl.DateTimeFormat | undefined;
let earlier: Intl.DateTimeFormat | undefined;

/** The time where the reader is, with the day if that was not today: `03:12:05`, `24 Dec, 03:12:05`. */
export function clockTime(at: number, now = Date.now()): string {
  const isToday = new Date(at).toDateString() === new Date(now).toDateString();
  today ??= new Intl.DateTimeFormat("en-GB", TIME);
  earlier ??= new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short", ...TIME });
  return (isToday ? today : earlier).format(at);
}

/** Replaces long times in a message of a node, such as `120000 ms`, by shorter ones. */
export function withShortTimes(message: string): string {
  return message.replace(/\b(\d{4,}) ms\b/g, (_, ms: string) => duration(Number(ms)));
}
