import type { Finding } from "./cluster-report.js";
import { including } from "./codes.js";

/** Number of findings of one kind that are shown one by one. */
const MAX_FINDINGS = 3;

/** The first findings, and one that stands for the others, so that one cause with many effects does not fill the page. */
export function firstFindings(findings: readonly Finding[], what: string, todo: string): Finding[] {
  const next = findings[MAX_FINDINGS];
  if (next === undefined || findings.length === MAX_FINDINGS + 1) return [...findings];
  const more = `At least ${findings.length - MAX_FINDINGS} more.`;
  const codes = { code: next.code, ...including(next, findings.slice(MAX_FINDINGS)) };
  return [...findings.slice(0, MAX_FINDINGS), { ...codes, severity: next.severity, what, todo, more }];
}
