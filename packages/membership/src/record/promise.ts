/** What a node does while it cannot read the record. See `settings.withoutRegistry`. */
export type WithoutRegistry = "auto" | "suspend" | "continue";

/**
 * Part of a node's entry in the record. The node promises to read the record at rest, and to end an accusation by a new
 * process. The entries of older releases have no promise.
 */
export interface NodePromise {
  readonly withoutRegistry: WithoutRegistry;
  /** If the node suspends itself: it has stopped its instances so long after its last read. In milliseconds. */
  readonly withinMs: number;
  /** On Linux: the hashes of the running kernel and of the host name, with a space between them. */
  readonly container?: string | undefined;
}

/** An entry of the record is small, whatever a member sends. */
const CONTAINER = /^\S{1,16} \S{1,16}$/;

interface Promiser {
  readonly host: string;
  readonly promise?: unknown;
}

/** What all listed nodes have promised. */
export interface ClusterPromise {
  /** Whether each of them suspends itself without the registry. */
  readonly suspends: boolean;
  /** Whether a free lease of the formation shows that each node that suspends itself has done so. */
  readonly endsWithLease: boolean;
  readonly withinMs: number;
}

/**
 * Whether two nodes advertise the same host, or are two containers of one kernel. Processes with one host name that were
 * given different addresses count as different machines: each address can fail alone.
 */
export function shareMachine(one: Promiser, other: Promiser): boolean {
  if (one.host === other.host) return true;
  const [first, second] = [readPromise(one.promise)?.container, readPromise(other.promise)?.container];
  return first !== second && first?.split(" ")[0] === second?.split(" ")[0];
}

/** One fault cuts off all nodes of one machine, and none of them misses a member. */
export function suspends(withoutRegistry: WithoutRegistry, isOneMachine: boolean): boolean {
  return withoutRegistry === "suspend" || (withoutRegistry === "auto" && isOneMachine);
}

/** Undefined if the record lists no node, or a node that has promised nothing. */
export function promiseOf(record: { readonly members: readonly Promiser[] } | undefined): ClusterPromise | undefined {
  const members = record?.members ?? [];
  const promises = members.flatMap(({ promise }) => readPromise(promise) ?? []);
  if (members.length === 0 || promises.length < members.length) return undefined;
  const isOneMachine = members.every((one) => members.every((other) => shareMachine(one, other)));
  const suspending = promises.filter(({ withoutRegistry }) => suspends(withoutRegistry, isOneMachine));
  return {
    suspends: suspending.length === members.length,
    endsWithLease: members.length === 1 || suspending.length === 0,
    withinMs: Math.max(...promises.map(({ withinMs }) => withinMs)),
  };
}

/** Undefined for a promise that this release does not understand. */
export function readPromise(value: unknown): NodePromise | undefined {
  const { container, withinMs, withoutRegistry } = Object(value) as NodePromise;
  const isKnown = ["auto", "suspend", "continue"].includes(withoutRegistry) && Number.isFinite(withinMs);
  if (!isKnown) return undefined;
  const hasContainer = typeof container === "string" && CONTAINER.test(container);
  return { withoutRegistry, withinMs, ...(hasContainer && { container }) };
}
