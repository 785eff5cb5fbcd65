import type { ClusterExplanation } from "@rollcall/cluster";
import { addressOf, count, indent } from "@rollcall/core/internal";
import type { NodesReport } from "@rollcall/management";
import {
  codesOf,
  describeProtection,
  type Finding,
  findAll,
  membersOf,
  withReports,
} from "@rollcall/management/internal";
import type { OptionValues } from "../command-line/command.js";
import { formatExplanation } from "../explain/format-explanation.js";
import type { Palette } from "../terminal/terminal.js";
import { wrap } from "../terminal/text.js";
import { EXIT_CODES } from "./connection/live-failure.js";
import type { LiveSession } from "./live-session.js";

export async function explain(session: LiveSession, { all, node }: OptionValues): Promise<number> {
  const client = await session.connect();
  const route = node === undefined ? "explain" : `explain?node=${encodeURIComponent(String(node))}`;
  const explanation = await client.get<ClusterExplanation>(route);
  const cluster = membersOf(explanation);
  const seen = withReports(cluster, await client.get<NodesReport>("nodes"));
  // A node that was named is not the one that responds.
  const findings = findAll(node === undefined ? seen : { ...seen, cluster });
  const { columns, paint } = session;
  session.print({ findings, protection: describeProtection(seen), explanation }, (shown) => {
    const protection = shown.protection.flatMap((sentence) => wrap(sentence, columns)).join("\n");
    const text = `${findingsText(shown.explanation, shown.findings, columns, paint)}\n\n${protection}`.trimEnd();
    return all === true ? `${text}\n\n${formatExplanation(shown.explanation, { palette: paint })}` : text;
  });
  return findings.some(isProblem) ? EXIT_CODES.wrong : EXIT_CODES.fine;
}

/** Notices pass by themselves, or are planned. */
export function isProblem({ severity }: Finding): boolean {
  return severity !== "notice";
}

/** The verdict if no finding is a problem. */
export function allClear(findings: readonly Finding[]): string {
  const [first, ...others] = findings.filter(({ code }) => code === "LISTED_NOT_JOINED" || code === "RECENT_CRASHES");
  if (first === undefined) return "Nothing is wrong.";
  return [`The cluster works now, but ${first.what}`, ...others.map(({ what }) => what)].join(" ");
}

function findingsText(
  { isClient, members, self, status }: ClusterExplanation,
  findings: readonly Finding[],
  columns: number,
  paint: Palette,
): string {
  const problems = findings.filter(isProblem).length;
  const verdict = problems === 0 ? allClear(findings) : `${count(problems, "problem")}:`;
  const known = members.filter(({ node }) => !isClient || node !== self);
  const heading = `${addressOf(self)} is ${isClient ? "a client" : status} and knows ${count(known.length, "member")}. ${verdict}`;
  const blocks = findings.map((finding) => {
    const { command, more, todo, what } = finding;
    const mark = isProblem(finding) ? paint("red", "!") : paint("dim", "-");
    const [first = "", ...others] = wrap(what, columns - 2);
    // The command stays on one line, so that it can be copied.
    const lines = (text: string | undefined) => (text === undefined ? [] : wrap(text, columns - 4));
    const details = [
      ...lines(todo),
      ...(command === undefined ? [] : [`  ${command}`]),
      ...lines(more),
      ...lines(`Code: ${codesOf(finding).join(", ")}`),
    ];
    return [
      `${mark} ${paint("bold", first)}`,
      ...others.map((line) => `  ${paint("bold", line)}`),
      indent(details.join("\n"), "    "),
    ].join("\n");
  });
  return [wrap(heading, columns).join("\n"), ...blocks].join("\n\n");
}
