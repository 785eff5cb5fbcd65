import type { ClusterExplanation } from "@rollcall/cluster";
import { addressOf, count, indent } from "@rollcall/core/internal";
import type { MembersReport, NodesReport } from "@rollcall/management";
import { codesOf, describeProtection, type Finding, findAll } from "@rollcall/management/internal";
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
  const { leftOut, nodes: reports } = await client.get<NodesReport>("nodes");
  const findings = findAll({ cluster: membersOf(explanation), reports, leftOut });
  const { columns, paint } = session;
  session.print({ findings, protection: describeProtection({ reports }), explanation }, (shown) => {
    const protection = shown.protection.flatMap((sentence) => wrap(sentence, columns)).join("\n");
    const text = `${findingsText(shown.explanation, shown.findings, columns, paint)}\n\n${protection}`.trimEnd();
    return all === true ? `${text}\n\n${formatExplanation(shown.explanation, { palette: paint })}` : text;
  });
  return findings.some(isProblem) ? EXIT_CODES.wrong : EXIT_CODES.fine;
}

/** The members as the explained node sees them, which may not be the one that answers. */
function membersOf({ converged, leader: address, members, self }: ClusterExplanation): MembersReport {
  const leader = members.find(({ node, status }) => addressOf(node) === address && status !== "down")?.node ?? address;
  const report = members.map((member) => ({
    ...member,
    address: addressOf(member.node),
    isLeader: member.node === leader,
    isSelf: member.node === self,
  }));
  return { self, ...(leader && { leader }), converged, members: report as MembersReport["members"] };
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
