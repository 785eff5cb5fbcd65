import { stripVTControlCharacters } from "node:util";
import { unicodeEscapes } from "@rollcall/core/internal";

/** Aligns the cells of all rows. Control characters do not count towards the width. */
export function columns(rows: readonly (readonly string[])[], gap = "  "): string[] {
  const widths: number[] = [];
  for (const row of rows) for (const [at, cell] of row.entries()) widths[at] = Math.max(widths[at] ?? 0, width(cell));
  return rows.map((row) =>
    row
      .map((cell, at) => cell + " ".repeat((widths[at] ?? 0) - width(cell)))
      .join(gap)
      .trimEnd(),
  );
}

/** Breaks a text at spaces into lines of at most this many characters. Longer words stay whole. */
export function wrap(text: string, columns: number): string[] {
  const lines: string[] = [];
  for (const word of text.split(" ")) {
    const last = lines.at(-1);
    if (last === undefined || width(last) + 1 + width(word) > columns) lines.push(word);
    else lines[lines.length - 1] = `${last} ${word}`;
  }
  return lines;
}

/**
 * Makes text from a registry safe to print: control characters, which can rewrite what a terminal shows, and invisible
 * ones become escapes such as `\u001b`. In JSON text this changes no value.
 */
export function printable(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu, unicodeEscapes);
}

/** A copy of plain data in which all texts are {@link printable}, names of fields too. */
export function allPrintable<Value>(value: Value): Value {
  const copy = (part: unknown): unknown => {
    if (typeof part === "string") return printable(part);
    if (Array.isArray(part)) return part.map(copy);
    if (typeof part !== "object" || part === null) return part;
    return Object.fromEntries(Object.entries(part).map(([name, field]) => [printable(name), copy(field)]));
  };
  return copy(value) as Value;
}

function width(text: string): number {
  return stripVTControlCharacters(text).length;
}

/** `orders` of `orders@host:port#id`. */
export function systemOf(node: string): string {
  return node.slice(0, node.lastIndexOf("@"));
}
