/**
 * A report as another node can get it. Reports list topics, types and jobs by their names, and nodes refuse the key
 * `__proto__`. So one such name would keep the whole report from other nodes. That key is shown in quotes instead.
 */
export function sendableReport(report: unknown): unknown {
  if (Array.isArray(report)) return report.map(sendableReport);
  if (typeof report !== "object" || report === null || Object.getPrototypeOf(report) !== Object.prototype)
    return report;
  return Object.fromEntries(
    Object.entries(report).map(([key, part]) => [key === "__proto__" ? '"__proto__"' : key, sendableReport(part)]),
  );
}
