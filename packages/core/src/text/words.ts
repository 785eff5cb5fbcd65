/** Parts of sentences for people. The management page bundles this file, so it uses nothing of Node.js. */

/** `host:port` of `system@host:port#id`. Other texts stay as they are. */
export function addressOf(node: string): string {
  return node.slice(node.lastIndexOf("@") + 1).replace(/#.*/s, "");
}

/** `1 member`, `2 members`, `1,200 calls`. */
export function count(number: number, one: string, many = `${one}s`): string {
  return `${grouped(number)} ${number === 1 ? one : many}`;
}

/** With separators for thousands. */
export function grouped(number: number): string {
  return number.toLocaleString("en");
}

/** `a`, `a and b`, `a, b and 3 more`. */
export function enumerate(items: readonly string[], atMost = Infinity): string {
  const isLong = items.length > atMost;
  const shown = isLong ? items.slice(0, atMost - 1) : items.slice(0, -1);
  const last = isLong ? `${items.length - shown.length} more` : items.at(-1);
  return shown.length === 0 ? (last ?? "") : `${shown.join(", ")} and ${last}`;
}

/** `0.07 s`, `12.30 s`. */
export function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(2)} s`;
}

/** `4 ms`, `1,005 ms`. */
export function milliseconds(ms: number): string {
  return `${Math.round(ms).toLocaleString("en")} ms`;
}

/** Indents each line that is not empty. */
export function indent(text: string, by: string): string {
  return text.replaceAll(/^(?=.)/gm, by);
}

/** Maximum lengths of a name and of an error message of the application, in characters. */
const MAX_NAME = 100;
export const MAX_MESSAGE = 300;

/** Line breaks, the escapes of terminals, and characters that reverse the text after them. */
const CONTROLS = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]+/gu;

/** A string of the application as one line of limited length. The result is a copy, so a table can keep it. */
export function excerpt(text: string, atMost = MAX_NAME): string {
  const line = text.replace(CONTROLS, " ").trim();
  // A character takes up to two code units.
  const characters = [...line.slice(0, 2 * atMost + 1)];
  return characters.length > atMost ? `${characters.slice(0, atMost).join("")}…` : characters.join("");
}

/** Cuts a string that has more than `atMost` code units, and marks the cut. */
export function cutShort(text: string, atMost: number): string {
  // `join` makes a copy. A slice, also inside a template, would keep the whole string in memory.
  return text.length > atMost ? [text.slice(0, atMost), "…"].join("") : text;
}

/** Writes each UTF-16 code unit of a string as an escape such as `\u001b`, which JSON and JavaScript can read. */
export function unicodeEscapes(text: string): string {
  return text.replace(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);
}
