import { type Clock, type Endpoint, formatEndpoint } from "@rollcall/core";
import type { ClusterChange, ClusterShell, Logger, MemberProcess } from "@rollcall/membership/internal";
import { PACKET_SIZE_HINT } from "@rollcall/membership/internal";
import { causeOf } from "./recent-changes.js";

/** A member that has gone without leaving the cluster. */
export interface LostMember {
  /** `system@host:port#id` */
  readonly node: string;
  /** The time since the member was first missed, in milliseconds. */
  readonly agoMs: number;
  /**
   * - `ended`: its address refused connections, or another process responded there
   * - `silent`: it stopped responding
   * - `unknown`: the backend still listed it when the next cluster formed
   */
  readonly cause: "ended" | "silent" | "unknown";
  readonly process?: MemberProcess;
}

/** How many lost members a node remembers, and for how long. */
export const KEPT_LOSSES = Object.freeze({ count: 20, ms: 3_600_000 });

const MESSAGES = {
  ended: "lost a member, whose process ended without leaving the cluster. Read its last log lines",
  silent: `lost a member, which stopped responding. Check its machine, its network and its event loop. ${PACKET_SIZE_HINT}`,
};

/** Logs and remembers lost members. Among the recent changes, one deploy would push them out. */
export class LostMembers {
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** Newest first. */
  #losses: (Omit<LostMember, "agoMs"> & { readonly at: number })[] = [];

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  note(change: ClusterChange, shell: ClusterShell): void {
    if (change.kind !== "membership" || change.to !== "down" || change.from === "down") return;
    const { core, servers } = shell;
    // Ignore what clients and nodes that are not up see. They can miss that a member has left.
    if (servers !== undefined || core.self?.status !== "up") return;
    const { node, process } = change.member;
    const seen = causeOf(change, shell);
    // With a backend, a silent member can be removed before it is unreachable.
    const absence = core.missing.get(node.id);
    const cause = seen === "downed" && absence !== undefined ? "silent" : seen;
    if (cause !== "ended" && cause !== "silent") return;
    // After a pause of this process, all members have been missing since its beginning.
    const missedAt = absence?.isAfterPause ? undefined : absence?.since;
    this.#add({ node: node.toString(), cause, ...(process && { process }) }, missedAt);
    // Loggers such as pino use `hostname` and `pid` for the process that logs.
    const details = {
      node: node.toString(),
      ...(process && { memberHostname: process.hostname, memberPid: process.pid }),
    };
    this.#logger.warn(details, MESSAGES[cause]);
  }

  /** Notes the members of the previous cluster, which no survivor has seen go. */
  notePredecessors(system: string, members: readonly (Endpoint & { readonly id: string })[]): void {
    for (const member of members)
      this.#add({ node: `${system}@${formatEndpoint(member)}#${member.id}`, cause: "unknown" });
  }

  explain(): LostMember[] {
    const now = this.#clock.now();
    return this.#losses
      .map(({ at, ...loss }) => ({ ...loss, agoMs: now - at }))
      .filter(({ agoMs }) => agoMs < KEPT_LOSSES.ms);
  }

  #add(loss: Omit<LostMember, "agoMs">, at = this.#clock.now()): void {
    const others = this.#losses.filter(({ node }) => node !== loss.node);
    this.#losses = [{ ...loss, at }, ...others].slice(0, KEPT_LOSSES.count);
  }
}
