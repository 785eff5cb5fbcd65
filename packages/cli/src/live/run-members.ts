import { setTimeout as pause } from "node:timers/promises";
import { count, indent } from "@rollcall/core/internal";
import type { MembersReport, NodesReport } from "@rollcall/management";
import { findAll, processText, spareNotes, withReports } from "@rollcall/management/internal";
import { type OptionValues, UsageError } from "../command-line/command.js";
import { columns, systemOf, wrap } from "../terminal/text.js";
import { EXIT_CODES, LiveFailure } from "./connection/live-failure.js";
import type { ManagementClient } from "./connection/management-client.js";
import { readNumber } from "./live-options.js";
import type { LiveSession } from "./live-session.js";
import { allClear, isProblem } from "./run-explain.js";

const ASK_EVERY_MS = 500;

export async function showMembers(session: LiveSession, values: OptionValues): Promise<number> {
  const wanted = values.wait === undefined ? undefined : readNumber(values, "wait", 1, 1);
  if (wanted === undefined && values.timeout !== undefined) throw new UsageError("--timeout belongs to --wait");
  const timeoutMs = readNumber(values, "timeout", 60, 0) * 1_000;
  const view =
    wanted === undefined ? await fetchView(session) : await waitFor(session, wanted, performance.now() + timeoutMs);
  const { client, report } = view;
  const seen = withReports(report, await client.get<NodesReport>("nodes"));
  const findings = findAll(seen);
  const found = findings.filter(isProblem).map(({ what }) => what);
  // A deployment that waits for its members must not fail on other problems: it may be their repair.
  const hasFailed = wanted === undefined ? found.length > 0 : view.problems.length > 0;
  const problems = wanted === undefined ? found : [...view.problems, ...found];
  session.print({ ...report, members: serversOf(report), problems }, (shown) =>
    membersText(shown, shown.problems, allClear(findings), spareNotes(seen), session),
  );
  return hasFailed ? EXIT_CODES.wrong : EXIT_CODES.fine;
}

function serversOf({ members }: MembersReport): MembersReport["members"] {
  return members.filter(({ isClient }) => !isClient);
}

interface View {
  readonly client: ManagementClient;
  readonly report: MembersReport;
  readonly problems: readonly string[];
}

async function fetchView(session: LiveSession, atLeast = 0): Promise<View> {
  const client = await session.connect();
  const report = await client.get<MembersReport>("members");
  const up = serversOf(report).filter(({ status }) => status === "up").length;
  const missing = up < atLeast ? [`Only ${up} of ${atLeast} members are up.`] : [];
  return { client, report, problems: [...missing, ...problemsOf(report)] };
}

/** Returns the last view at the end of the time. The node may have to start first. */
async function waitFor(session: LiveSession, atLeast: number, until: number): Promise<View> {
  for (;;) {
    let view: View | undefined;
    try {
      view = await fetchView(session, atLeast);
      if (view.problems.length === 0) return view;
    } catch (error) {
      const canPass = error instanceof LiveFailure && error.kind === "no-answer";
      if (!canPass || performance.now() >= until) throw error;
    }
    if (view !== undefined && performance.now() >= until) return view;
    await pause(ASK_EVERY_MS, undefined, { signal: session.signal });
  }
}

/** What `--wait` still waits for, as sentences. */
function problemsOf({ leader, members }: MembersReport): string[] {
  const self = members.find(({ isSelf }) => isSelf);
  const named = (wanted: (member: MembersReport["members"][number]) => boolean, what: string) =>
    members.filter((member) => !member.isSelf && wanted(member)).map(({ address }) => `${address} is ${what}.`);
  return [
    ...(self === undefined ? ["This node is no longer a member."] : []),
    ...(self === undefined || self.status === "up" ? [] : [`This node (${self.address}) is ${self.status}.`]),
    ...(leader === undefined ? ["No member leads."] : []),
    ...named(({ reachability, status }) => reachability === "unreachable" && status !== "down", "unreachable"),
    ...named(({ isSilent, status }) => isSilent === true && status !== "down", "not responding"),
    ...named(({ status }) => status === "down", "down"),
  ];
}

function membersText(
  report: MembersReport,
  problems: readonly string[],
  verdict: string,
  spares: ReadonlyMap<string, string>,
  session: LiveSession,
): string {
  const { paint } = session;
  const { members, self } = report;
  const rows = members.map(({ address, attributes, isLeader, isSelf, isSilent, node, reachability, status }) => {
    const { roles = [], zone, version } = attributes ?? {};
    const labels = [...roles, zone, version && `version ${version}`];
    const notes = [isLeader && "leader", isSelf && "this node", ...labels, spares.get(node)].filter(Boolean);
    const shown = isSilent ? "not responding" : reachability;
    const cells = [address, status, shown, notes.join(", ")];
    return status === "up" && shown === "reachable" ? cells : cells.map((cell) => paint("yellow", cell));
  });
  const heading = ["ADDRESS", "STATUS", "REACHABILITY"].map((text) => paint("dim", text));
  const lines = columns([heading, ...rows]).flatMap((line, index) => {
    // The process gets its own line, because the name of a pod does not fit into a column.
    const process = members[index - 1]?.process;
    return process === undefined ? [line] : [line, paint("dim", `  ${processText(process)}`)];
  });
  return [
    `${systemOf(self)} has ${count(members.length, "member")}.`,
    "",
    indent(lines.join("\n"), "  "),
    "",
    ...problems.map((problem) => `${paint("red", "!")} ${wrap(problem, session.columns - 2).join("\n  ")}`),
    problems.length === 0 ? wrap(verdict, session.columns).join("\n") : "rollcall explain says why, and what to do.",
  ].join("\n");
}
