import { isListed } from "../../../src/record/cluster-record.js";
import { counts } from "../../../src/sides/missing-members.js";
import type { ModelNode } from "./model-node.js";
import { TIMEOUT_MS, TTL_MS } from "./model-registry.js";
import type { Observer, World } from "./world.js";

// The limits of the exception, in milliseconds. They do not follow from the constants of the code under test.
/** An outage this long can cost a cluster its lease, because a renewal may hang until its timeout afterwards. */
const UNRENEWED_MS = (2 / 3) * TTL_MS - TIMEOUT_MS;
/** After an outage this long, a cluster is replaced even if its lease has not expired. */
const LOST_MS = 19_000;
/** How long a node may need to notice that the registry is back, and to stop its instances. */
const RETURN_MS = 7_000;

export class Violation extends Error {}

/**
 * No node runs instances in the place of another node while that node still has instances.
 *
 * The one exception is a node that is set to go on without the registry. If no member of its cluster has reached the
 * registry for so long that the lease has expired, a new process may replace the cluster. The node then has to stop when
 * it reaches the registry again.
 */
export class OneInstance implements Observer {
  /** Whether the exception has applied. */
  hasExcused = false;
  readonly #world: World;
  readonly #takeovers: { readonly taker: ModelNode; readonly former: ModelNode; readonly isExcused: boolean }[] = [];
  /** The last outage of each node. */
  readonly #outages = new Map<ModelNode, { readonly from: number; until: number }>();

  constructor(world: World) {
    this.#world = world;
  }

  onCommand(): void {
    const { now } = this.#world.agenda;
    for (const node of this.#world.nodes) {
      const outage = this.#outages.get(node);
      const isAway = node.registryLink !== "up" || node.hasEnded;
      if (isAway && outage?.until !== Infinity) this.#outages.set(node, { from: now, until: Infinity });
      if (!isAway && outage?.until === Infinity) outage.until = now;
    }
  }

  check(): void {
    const { agenda, nodes } = this.#world;
    for (const taker of nodes) {
      if (taker.work !== "running") continue;
      for (const former of nodes) {
        if (former === taker || former.work === "idle" || former.hasEnded || !takesPlace(taker, former, this.#world))
          continue;
        if (this.#takeovers.some((each) => each.taker === taker && each.former === former)) continue;
        this.#takeovers.push({ taker, former, isExcused: this.#mayBeReplacedRunning(former, taker) });
      }
    }
    for (const { former, isExcused, taker } of this.#takeovers) {
      if (!taker.hasInstances || !former.hasInstances) continue;
      this.hasExcused = isExcused && agenda.now <= (this.#outages.get(former)?.until ?? 0) + RETURN_MS;
      if (!this.hasExcused)
        throw new Violation(
          `${taker.options.name} runs instances in the place of ${former.options.name}, which has not stopped`,
        );
    }
  }

  #mayBeReplacedRunning(former: ModelNode, taker: ModelNode): boolean {
    const { agenda, nodes, registry } = this.#world;
    const members = nodes.filter(({ self }) => {
      const member = former.table.get(self.id);
      return member !== undefined && counts(member);
    });
    if (members.includes(taker) || former.options.withoutRegistry === "suspend") return false;
    const outages = members.map((member) => this.#outages.get(member) ?? { from: Infinity, until: Infinity });
    const until = Math.min(agenda.now, ...outages.map((outage) => outage.until));
    const awayMs = until - Math.max(...outages.map((outage) => outage.from));
    return (
      awayMs >=
      (taker.lease.heldAs === taker.options.name && registry.leaseOwner === taker.options.name ? UNRENEWED_MS : LOST_MS)
    );
  }
}

/**
 * Whether a node may start the instances of another node without asking that node. Each member that it reaches has to grant
 * that. A member that it does not reach is no obstacle here, although a real node would wait for that member, too.
 */
function takesPlace(taker: ModelNode, former: ModelNode, { nodes }: World): boolean {
  const { id } = former.self;
  if (!taker.knowsAsGone(id)) return taker.table.get(id) === undefined && former.upAt < taker.upAt;
  return nodes.every((member) => {
    const isAsked = member === taker || (member !== former && !member.hasEnded && taker.open.has(member.self.id));
    const grants = !member.awaited.has(id) && (member.knowsAsGone(id) || member.table.get(id) === undefined);
    return !isAsked || grants;
  });
}

/** Whether the processes that have not ended are one cluster, which the record lists, and in which each node runs. */
export function isOneCluster({ nodes, registry: { record } }: World): boolean {
  const living = nodes.filter(({ hasEnded }) => !hasEnded);
  return living.every(({ missing, self, table, work }) => {
    const hasAll = table.living === living.length && living.every((other) => table.get(other.self.id)?.status === "up");
    return work === "running" && missing.size === 0 && hasAll && isListed(record, self.id) && !record?.accusation;
  });
}
