import { AsyncLocalStorage } from "node:async_hooks";
import type * as Cluster from "@rollcall/cluster";
import type * as Actors from "@rollcall/cluster/actors";
import type { Clock } from "@rollcall/core";
import { sleep } from "@rollcall/core";
import type { Store } from "@rollcall/core/store";
import type { Load } from "./packages.ts";
import { Money } from "./values.ts";

export const SYSTEM = "orders";
/** The context that calls, sends and tasks carry. */
export const TENANT = new AsyncLocalStorage<string>();

export type Configure = (settings: Cluster.ClusterSettings) => void;

/** A running node of one build. */
export interface Node {
  readonly load: Load;
  readonly system: Cluster.ClusterSystem;
  readonly clock: Clock;
  /** For the option `store`. */
  readonly store: Store | true;
  /** Its warnings and errors that say that it has distrusted stored data. */
  readonly complaints: readonly string[];
}

export async function startNode(load: Load, clock: Clock, configure: Configure): Promise<Node> {
  const { carry, wireType } = load<typeof Actors>("@rollcall/cluster/actors");
  const complaints: string[] = [];
  const log = (_: object, message: string) => {
    if (/damaged|vanished|gone back|later release|cannot be read/.test(message)) complaints.push(message);
  };
  const system = await load<typeof Cluster>("@rollcall/cluster").ClusterSystem.start(SYSTEM, (settings) => {
    settings.logger = { debug() {}, info() {}, warn: log, error: log };
    settings.actors.callTimeoutMs = 60_000;
    settings.actors.interceptors = [carry("tenant", TENANT)];
    settings.actors.types = [
      wireType({ name: "money", class: Money, encode: ({ cents }) => cents, decode: (cents) => new Money(cents) }),
    ];
    configure(settings);
  });
  return { load, system, clock, store: true, complaints };
}

/** Waits by the clock of the node, which may be virtual. @throws Error after a minute */
export async function waitUntil({ clock }: Node, what: string, holds: () => unknown): Promise<void> {
  const giveUpAt = clock.now() + 60_000;
  while (!(await holds())) {
    if (clock.now() > giveUpAt) throw new Error(`Waited for a minute until ${what}.`);
    await sleep(clock, 50);
  }
}
