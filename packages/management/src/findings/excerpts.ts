import type { Finding } from "./cluster-report.js";

/** Maximum lengths of a name and of an error message of the application, in characters. */
const MAX_NAME = 100;
export const MAX_MESSAGE = 300;

/** Number of findings of one kind that are shown one by one. */
const MAX_FINDINGS = 3;

/** Line breaks, the escapes of terminals, and characters that reverse the text after them. */
const CONTROLS = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]+/gu;

/** A string of the application as one line of limited length. */
export function excerpt(text: string, atMost = MAX_NAME): string {
  const characters = [...text.replace(CONTROLS, " ").trim()];
  return characters.length > atMost ? `${characters.slice(0, atMost).join("")}…` : characters.join("");
}

/** The first findings, and one that stands for the others, so that one cause with many effects does not fill the page. */
export function firstFindings(findings: readonly Finding[], what: string, todo: string): Finding[] {
  const next = findings[MAX_FINDINGS];
  if (next === undefined || findings.length === MAX_FINDINGS + 1) return [...findings];
  const more = `At least ${findings.length - MAX_FINDINGS} more.`;
  return [...findings.slice(0, MAX_FINDINGS), { severity: next.severity, what, todo, more }];
}
