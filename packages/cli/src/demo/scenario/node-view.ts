import type { ClusterExplanation, MemberStatus } from "@rollcall/cluster";
import type { MemberReport, ReportBody } from "../node/messages.js";
import type { NodeEvent } from "../output/demo-event.js";

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** A state in which a node can see a member. */
export type Sight = MemberStatus | "unreachable";

/** When a node first saw a member in a state, in milliseconds since the demo began. */
export interface Sighting {
  readonly what: Sight;
  readonly at: number;
}

/** The latest state that a node of the demo reported. */
export class NodeView {
  readonly name: string;
  readonly pid: number;
  /** Undefined until it listens. */
  address: string | undefined;
  /** The id of its incarnation. Undefined until it listens. */
  incarnation: string | undefined;
  /** The addresses that its discovery lists, without its own. */
  readonly found = new Set<string>();
  /** The members that it sees, itself included, by address. */
  readonly members = new Map<string, MemberReport>();
  /** The states in which it saw each member, in order, by address. */
  readonly history = new Map<string, Sighting[]>();
  /** The addresses of the nodes whose actor answered its call and has not terminated since. */
  readonly called = new Set<string>();
  /** When it was notified that the actor of another node terminated, by that node's address. */
  readonly fired = new Map<string, number>();
  /** The singleton's count when this node began to host it. Undefined while it does not host it. */
  hosting: { readonly count: number } | undefined;
  leader: string | undefined;
  /** Its latest `explain()` result. */
  explanation: ClusterExplanation | undefined;
  /** The reason why its cluster system ended. */
  ended: string | undefined;
  /** The error that kept its cluster system from starting. */
  failure: string | undefined;
  exit: Exit | undefined;
  /** When the demo killed it, in milliseconds since the demo began. */
  killedAt: number | undefined;

  constructor(name: string, pid: number) {
    this.name = name;
    this.pid = pid;
  }

  /** Whether it has neither ended nor failed nor been killed. */
  get isAlive(): boolean {
    return [this.ended, this.failure, this.exit, this.killedAt].every((end) => end === undefined);
  }

  /**
   * Updates the state and returns the events for what changed.
   *
   * @param at in milliseconds since the demo began
   */
  take(report: ReportBody, at: number): NodeEvent[] {
    switch (report.kind) {
      case "listening":
        this.address = report.address;
        this.incarnation = report.incarnation;
        return [{ event: "listening", address: report.address, incarnation: report.incarnation, pid: this.pid }];
      case "listed":
        return this.#listed(report.addresses);
      case "snapshot":
        return [...report.members.flatMap((member) => this.#member(member, at)), ...this.#leads(report.leader)];
      case "member":
        return this.#member(report.member, at);
      case "leader":
        return this.#leads(report.address);
      case "called":
        this.called.add(report.address);
        return [{ event: "called", address: report.address, answer: report.answer }];
      case "watch-fired":
        this.called.delete(report.address);
        this.fired.set(report.address, at);
        return [{ event: "watch-fired", address: report.address, reason: report.reason }];
      case "hosts":
        this.hosting = { count: report.count };
        return [{ event: "hosts", count: report.count }];
      case "rests":
        this.hosting = undefined;
        return [{ event: "rests" }];
      case "explanation":
        this.explanation = report.explanation;
        return [{ event: "explanation", explanation: report.explanation }];
      case "ended":
        this.ended = report.reason;
        return [{ event: "ended", reason: report.reason }];
      case "failed":
        this.failure = report.message;
        return [{ event: "failed", message: report.message }];
    }
  }

  killed(at: number): NodeEvent[] {
    this.killedAt = at;
    return [{ event: "killed", pid: this.pid }];
  }

  exited(exit: Exit): NodeEvent[] {
    this.exit = exit;
    return [{ event: "exited", ...exit }];
  }

  #listed(addresses: readonly string[]): NodeEvent[] {
    const others = addresses.filter((address) => address !== this.address);
    const found = others.filter((address) => !this.found.has(address));
    const lost = [...this.found].filter((address) => !others.includes(address));
    for (const address of found) this.found.add(address);
    for (const address of lost) this.found.delete(address);
    return [
      ...(found.length > 0 ? [{ event: "found", addresses: found } as const] : []),
      ...(lost.length > 0 ? [{ event: "lost", addresses: lost } as const] : []),
    ];
  }

  #member(member: MemberReport, at: number): NodeEvent[] {
    const { address, status, reachability } = member;
    const before = this.members.get(address);
    if (status === "removed") this.members.delete(address);
    else this.members.set(address, member);
    const events: NodeEvent[] = [];
    if (before?.status !== status) {
      this.#saw(address, { what: status, at });
      events.push({ event: "member", address, from: before?.status, to: status });
    }
    if ((before?.reachability ?? "reachable") !== reachability) {
      if (reachability === "unreachable") this.#saw(address, { what: reachability, at });
      events.push({ event: "reachability", address, reachability });
    }
    return events;
  }

  #saw(address: string, sighting: Sighting): void {
    this.history.getOrInsert(address, []).push(sighting);
  }

  #leads(address: string | undefined): NodeEvent[] {
    if (address === this.leader) return [];
    this.leader = address;
    return [{ event: "leader", address }];
  }
}
