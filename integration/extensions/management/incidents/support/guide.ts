import { readFileSync } from "node:fs";

const guide = readFileSync(new URL("../../../../../docs/reference/codes.md", import.meta.url), "utf8");

/** The findings that the table of incidents quotes. */
export function quotedFor(incident: string): string[] {
  const row = guide.split("\n").find((line) => line.startsWith(`| **${incident}**`));
  if (row === undefined) throw new Error(`The table of incidents has no row "${incident}".`);
  return Array.from(row.split("|")[2]?.matchAll(/"(.+?\.)"/g) ?? [], ([, what = ""]) => what);
}
