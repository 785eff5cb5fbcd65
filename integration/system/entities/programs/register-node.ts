/**
 * One node that owns registers, and writes to all of them: `register-node.ts SETUP`, with {@link RegisterSetup} as JSON.
 * Prints `up`, then each finished write as JSON. Leaves on SIGTERM.
 */

import { ClusterSystem, keepMajority } from "@rollcall/cluster";
import { DistributedActor, isActorError } from "@rollcall/cluster/actors";
import { inMemoryDiscovery } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { emit, readSetup } from "../../../harness/processes/parent.ts";
import { now } from "../../../harness/processes/protocol.ts";
import type { Write, Written } from "../support/register-history.ts";

export interface RegisterSetup {
  readonly host: string;
  readonly contacts: readonly string[];
  /** Number of nodes that the first ones wait for. */
  readonly formationOf: number;
}

export type RegisterEvent =
  | { readonly kind: "up"; readonly id: string }
  | ({ readonly kind: "write" } & Write)
  | { readonly kind: "terminated"; readonly reason: string };

interface Value {
  readonly number: number;
  readonly value: string | undefined;
}

const KEYS = 30;
/** Pause between two writes of this node, in milliseconds. */
const PAUSE_MS = 5;

let instances = 0;

/** Returns what each value has replaced. */
class Register extends DistributedActor.with("write") {
  readonly #instance = `${process.pid}/${++instances}`;
  #last: Value = { number: 0, value: undefined };

  onActivate(last?: Value): void {
    this.#last = last ?? this.#last;
  }

  onPassivate(): Value {
    return this.#last;
  }

  write(value: string): Written {
    const { number, value: previous } = this.#last;
    this.#last = { number: number + 1, value };
    return { instance: this.#instance, node: this.context.id.node.id, number: number + 1, previous, at: now() };
  }
}

const setup = readSetup<RegisterSetup>();
const say = emit<RegisterEvent>;

const system = await ClusterSystem.start("registers", (settings) => {
  settings.node.host = setup.host;
  // The other machines are in the test's own network.
  settings.insecure = true;
  settings.announce = false;
  settings.discovery = inMemoryDiscovery(setup.contacts);
  settings.formation.minimumMembers = setup.formationOf;
  settings.downing = keepMajority({ stableMs: 1_500, marginMs: 2_500 });
  settings.onDown.delayMs = 200;
});
const registers = entities(system).host("register", Register);
await system.cluster.joined();
say({ kind: "up", id: system.cluster.self.id });

let made = 0;
const inFlight = new Set<Promise<void>>();
async function write(): Promise<void> {
  const value = `${process.pid}:${++made}`;
  const key = `register ${made % KEYS}`;
  const sentAt = now();
  const outcome = await registers
    .get(key)
    .write(value)
    .then(
      (written) => ({ written }),
      (error: unknown) => ({ failed: isActorError(error) ? error.code : String(error) }),
    );
  say({ kind: "write", key, value, sentAt, endedAt: now(), ...outcome });
}
const timer = setInterval(() => {
  const call = write().finally(() => inFlight.delete(call));
  inFlight.add(call);
}, PAUSE_MS);
process.once("SIGTERM", async () => {
  clearInterval(timer);
  await Promise.all(inFlight);
  await system.shutdown();
});

const { reason } = await system.terminated;
clearInterval(timer);
say({ kind: "terminated", reason });
