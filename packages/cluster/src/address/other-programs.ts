import { type Endpoint, formatEndpoint, type Listing, type ServiceInstance } from "@rollcall/core";
import { canonicalHost } from "@rollcall/core/internal";
import type { JoinExplanation } from "@rollcall/join/scheduler";

/** How long an instance has to look like another program, in milliseconds: with clear signs, and with weak ones. */
const CLEAR_MS = 5_000;
const WEAK_MS = 60_000;

/** The failures of a join after the connection was accepted. */
const NO_HANDSHAKE = /^(HANDSHAKE|TLS)_/;

/** What a service holds. */
export interface ServiceContent {
  readonly listing: Listing;
  readonly hasUnreadable: boolean;
}

/** What this node knows about the nodes of its system. */
export interface KnownNodes {
  readonly system: string;
  readonly members: readonly Endpoint[];
  readonly dialled: JoinExplanation["endpoints"];
}

const addressOf = ({ host, port }: Endpoint) => formatEndpoint({ host: canonicalHost(host), port });

/**
 * Tells the other programs in one service from nodes. A node announces `metadata.system`, but a platform registers
 * nodes without it, even before they listen, and a plugin can drop it. So the results of joins count too.
 */
export class OtherPrograms {
  /** Their addresses, and a phrase for records in another format. */
  found: readonly string[] = [];
  #suspects = new Map<string, { readonly since: number; readonly patienceMs: number }>();
  #hasHadUnmarkedNodes = false;

  /** Whether the service has instances that are other programs, or may turn out to be. */
  get hasSuspects(): boolean {
    return this.#suspects.size > 0;
  }

  update({ listing, hasUnreadable }: ServiceContent, known: KnownNodes, now: number): void {
    const current = this.#suspectsIn(listing, known);
    if (hasUnreadable) current.push(["records in another format", CLEAR_MS]);
    this.#suspects = new Map(
      current.map(([name, patienceMs]) => {
        const before = this.#suspects.get(name);
        return [name, before?.patienceMs === patienceMs ? before : { since: now, patienceMs }];
      }),
    );
    this.found = [...this.#suspects]
      .flatMap(([name, { since, patienceMs }]) => (now - since >= patienceMs ? name : []))
      .sort();
  }

  #suspectsIn(listing: Listing, { system, members, dialled }: KnownNodes): [address: string, patienceMs: number][] {
    const ports = new Set(members.map(({ port }) => port));
    const joins = new Map(dialled.map((each) => [each.endpoint, each]));
    const isNode = (instance: ServiceInstance) => {
      const join = joins.get(addressOf(instance));
      return (
        ports.has(instance.port) || join?.state === "joined" || join?.state === "self" || join?.lastAnswered === true
      );
    };
    const unmarked = listing.filter(({ metadata }) => metadata?.system !== system);
    const keepsMetadata = unmarked.length < listing.length;
    this.#hasHadUnmarkedNodes ||= unmarked.some((each) => each.metadata?.system === undefined && isNode(each));

    return unmarked.flatMap((instance): [string, number][] => {
      if (isNode(instance)) return [];
      const address = addressOf(instance);
      const join = joins.get(address);
      const lacksMark = keepsMetadata && instance.metadata?.system === undefined;
      // A filter hides the instance, so no join will tell more.
      if (join === undefined) return lacksMark ? [[address, CLEAR_MS]] : [];
      const standsOut = lacksMark && !this.#hasHadUnmarkedNodes;
      if (NO_HANDSHAKE.test(join.lastCode ?? "")) return [[address, standsOut ? CLEAR_MS : WEAK_MS]];
      return standsOut ? [[address, WEAK_MS]] : [];
    });
  }
}
