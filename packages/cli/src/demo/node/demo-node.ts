import { type ClusterEvent, ClusterSystem, isClusterError, type Member } from "@rollcall/cluster";
import { type Announcer, type DefinedDiscovery, formatEndpoint, type Listing } from "@rollcall/core";
import { openDiscovery } from "../discovery/open-discovery.js";
import { runActors } from "./demo-actors.js";
import type { MemberReport, ReportBody, StartOrder } from "./messages.js";

type Reporter = (report: ReportBody) => void;

/** One node of the demo: an ordinary cluster system that reports what it sees. */
export class DemoNode {
  readonly #order: StartOrder;
  readonly #report: Reporter;
  #system: ClusterSystem | undefined;
  #leaving = false;

  constructor(order: StartOrder, report: Reporter) {
    this.#order = order;
    this.#report = report;
  }

  /** Resolves when the node has left and released its resources. */
  async run(): Promise<void> {
    const { port } = this.#order;
    try {
      await this.#runAt(port ?? 0);
    } catch (error) {
      // Another program may have taken the port of the node that this one replaces.
      if (port === undefined || !isClusterError(error) || error.code !== "BIND_FAILED") throw error;
      await this.#runAt(0);
    }
  }

  async #runAt(port: number): Promise<void> {
    const { system: name, discovery: plan } = this.#order;
    await using discovery = observed(await openDiscovery(plan), (listing) =>
      this.#report({ kind: "listed", addresses: listing.map(formatEndpoint) }),
    );
    const system = await ClusterSystem.start(name, (settings) => {
      settings.node.host = "127.0.0.1";
      settings.node.port = port;
      settings.discovery = discovery;
    });
    this.#system = system;
    const { address, id } = system.cluster.self;
    this.#report({ kind: "listening", address, incarnation: id });
    if (this.#leaving) void system.shutdown();
    else void runActors(system, this.#report);
    for await (const event of system.cluster.events) this.#reportEvent(event);
    const { reason } = await system.terminated;
    this.#report({ kind: "ended", reason });
  }

  explain(): void {
    if (this.#system) this.#report({ kind: "explanation", explanation: this.#system.cluster.explain() });
  }

  leave(): void {
    this.#leaving = true;
    void this.#system?.shutdown();
  }

  #reportEvent(event: ClusterEvent): void {
    switch (event.kind) {
      case "snapshot": {
        const members = [...event.membership].map(toReport);
        this.#report({ kind: "snapshot", members, leader: event.leader?.node.address });
        break;
      }
      case "membership":
      case "reachability":
        this.#report({ kind: "member", member: toReport(event.member) });
        break;
      case "leadership":
        this.#report({ kind: "leader", address: event.to?.node.address });
        break;
      case "lagged":
        // A snapshot with the missed changes follows.
        break;
    }
  }
}

function toReport({ node, status, reachability }: Member): MemberReport {
  return { address: node.address, status, reachability };
}

/** Wraps a discovery. `onListing` receives each listing before the subscriber does. */
export function observed(
  discovery: DefinedDiscovery & Announcer,
  onListing: (listing: Listing) => void,
): DefinedDiscovery & Announcer {
  return {
    ...discovery,
    async *subscribe(request) {
      for await (const listing of discovery.subscribe(request)) {
        onListing(listing);
        yield listing;
      }
    },
  };
}
