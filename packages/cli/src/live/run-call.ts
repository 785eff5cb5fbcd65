import type { CallReport } from "@rollcall/management";
import { type OptionValues, UsageError } from "../command-line/command.js";
import { printable } from "../terminal/text.js";
import { requireToken } from "./confirm.js";
import { EXIT_CODES } from "./connection/live-failure.js";
import type { LiveSession } from "./live-session.js";

export async function call(session: LiveSession, values: OptionValues): Promise<number> {
  const { type, key, method, arguments: json = "[]" } = values;
  const body = { type, key, method, arguments: readArguments(String(json)) };
  requireToken(session, "a call can change an entity");
  const report = await (await session.connect()).post<CallReport>("entity/call", body);
  if (report.problem !== undefined) session.complain(report.problem);
  // Line by line, so that the output is still JSON of the same value.
  const lines = JSON.stringify(report.result ?? null, undefined, 2).split("\n");
  session.print(report, () => lines.map(printable).join("\n"));
  return EXIT_CODES.fine;
}

/** @throws UsageError without the text, which can contain a password */
function readArguments(json: string): unknown[] {
  const wanted = `pass one JSON array, such as '[500, "EUR"]'`;
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch {
    throw new UsageError(`the arguments are not JSON: ${wanted}`);
  }
  if (Array.isArray(value)) return value;
  throw new UsageError(`the arguments are not an array: ${wanted}`);
}
