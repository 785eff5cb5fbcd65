import { setTimeout as pause } from "node:timers/promises";
import { count } from "@rollcall/core/internal";
import type { DownReport, LeaveReport, MemberReport, MembersReport } from "@rollcall/management";
import { type OptionValues, UsageError } from "../command-line/command.js";
import { systemOf } from "../terminal/text.js";
import { agreed, requireToken } from "./confirm.js";
import { EXIT_CODES, LiveFailure } from "./connection/live-failure.js";
import type { ManagementClient } from "./connection/management-client.js";
import type { LiveSession } from "./live-session.js";

/** How long a node may take to leave. Each of its steps takes up to 2 s by default. */
const LEAVE_MS = 30_000;
const ASK_EVERY_MS = 200;

export async function leave(session: LiveSession, { node, yes }: OptionValues): Promise<number> {
  if (node === undefined && !(session.options.node instanceof URL))
    throw new UsageError("name the node that leaves; a discovery finds any of them");
  const { client, member, report } = await find(session, node);
  const left = report.members.filter(({ status }) => status === "up").length - (member.status === "up" ? 1 : 0);
  const what = `${member.address} will leave ${systemOf(report.self)}: it finishes its calls, hands over its singletons and ends. ${count(left, "other member")} will be up.`;
  if (!(await agreed(session, yes, what))) return EXIT_CODES.wrong;
  const answer = await client.post<LeaveReport>("leave", { node: member.node });
  const hasLeft = await untilGone(session, client, member);
  session.print({ ...answer, left: hasLeft }, () =>
    hasLeft ? `${member.address} has left.` : `${member.address} is still leaving after ${LEAVE_MS / 1_000} s.`,
  );
  return hasLeft ? EXIT_CODES.fine : EXIT_CODES.wrong;
}

export async function down(session: LiveSession, { force, node, yes }: OptionValues): Promise<number> {
  const { client, member, report } = await find(session, node);
  const isReachable = member.reachability === "reachable" && !member.isSilent && member.status !== "down";
  if (isReachable && force !== true) {
    const advice = "rollcall leave lets it finish its calls. To remove it at once, add --force.";
    throw new LiveFailure("failed", `${member.address} is reachable. ${advice}`);
  }
  const answers = isReachable ? " It responds: rollcall leave would let it finish its calls." : "";
  const what = `${member.address} will be removed from ${systemOf(report.self)}. This cannot be undone: its calls fail, and its process has to be restarted.${answers}`;
  if (!(await agreed(session, yes, what))) return EXIT_CODES.wrong;
  const answer = await client.post<DownReport>(force === true ? "down?force=true" : "down", { node: member.node });
  session.print(answer, ({ downed }) => `${member.address} is down${downed ? "" : " already"}.`);
  return EXIT_CODES.fine;
}

/** The member with this address, or the node that answers. @throws LiveFailure if there is no such member */
async function find(session: LiveSession, named: OptionValues[string]) {
  requireToken(session);
  const client = await session.connect();
  const report = await client.get<MembersReport>("members");
  const member = report.members.find(({ address, isSelf, node }) =>
    named === undefined ? isSelf : named === address || named === node,
  );
  if (member !== undefined) return { client, member, report };
  const known = report.members.map(({ address }) => address).join(", ");
  throw new LiveFailure("failed", `${named ?? "This node"} is not a member. Members are ${known || "none"}.`);
}

/** Whether the member is gone in time. The server of a node that has left may be gone, too. */
async function untilGone(session: LiveSession, client: ManagementClient, { isSelf, node }: MemberReport) {
  for (const until = performance.now() + LEAVE_MS; performance.now() < until;) {
    try {
      const { members } = await client.get<MembersReport>("members");
      const status = members.find((member) => member.node === node)?.status;
      if (status === undefined || status === "down" || status === "removed") return true;
    } catch (error) {
      if (isSelf && error instanceof LiveFailure && error.kind === "no-answer") return true;
      throw error;
    }
    await pause(ASK_EVERY_MS, undefined, { signal: session.signal });
  }
  return false;
}
