/** The argument of a process, as JSON. */
export interface ServiceSetup {
  readonly host: string;
  /** The URL of etcd. */
  readonly url: string;
  /** The entities that this node calls. */
  readonly keys: readonly string[];
}

/** What a process reports. `name` is {@link SINGLETON}, {@link JOB}, or the key of an entity. */
export type ServiceEvent =
  | { readonly kind: "started" | "stopped"; readonly name: string }
  /** The ids of the reachable members that are up, and the number of all members, after each change. */
  | { readonly kind: "members"; readonly self: string; readonly up: readonly string[]; readonly all: number }
  /** The keys of the leases that the node holds, after each change. */
  | { readonly kind: "leases"; readonly keys: readonly string[] }
  | { readonly kind: "down" };

/** The output of a process, as lines of JSON. */
export type ServiceLine = ServiceEvent & { readonly at: number };

export const SINGLETON = "singleton";
export const JOB = "job";
