import { CLUSTER_TOKENS, type ClusterSystem } from "@rollcall/cluster";
import { type Clock, systemClock } from "@rollcall/core";
import { expect } from "vitest";
import { allUp, startNode, startNodeThatKnows } from "./node.ts";

/** The handshake time-out of the first node. */
export const HANDSHAKE_TIMEOUT_MS = 300;

export type Pair = readonly [first: ClusterSystem, second: ClusterSystem];

/** The real clock, but handshakes do not time out while a test prepares something, however slow the machine is. */
export class PatientClock implements Clock {
  #prepared: Promise<unknown> = Promise.resolve();

  /** Handshakes that begin meanwhile time out when `prepare` has ended, at the earliest. */
  withoutTimeouts<T>(prepare: () => Promise<T>): Promise<T> {
    const prepared = Promise.resolve().then(prepare);
    this.#prepared = Promise.allSettled([prepared]);
    return prepared;
  }

  now(): number {
    return systemClock.now();
  }

  schedule(delayMs: number, callback: () => void): ReturnType<Clock["schedule"]> {
    if (delayMs !== HANDSHAKE_TIMEOUT_MS) return systemClock.schedule(delayMs, callback);
    let isCancelled = false;
    const timer = systemClock.schedule(delayMs, () => void this.#prepared.then(() => isCancelled || callback()));
    return {
      cancel() {
        isCancelled = true;
        timer.cancel();
      },
    };
  }
}

/** Two members. The first one has a short handshake time-out, and this clock. */
export async function startPair(clock?: Clock): Promise<Pair> {
  const first = await startNode((settings) => {
    const { association } = settings;
    if (clock !== undefined) settings.register = (container) => container.registerInstance(CLUSTER_TOKENS.clock, clock);
    association.handshakeTimeoutMs = HANDSHAKE_TIMEOUT_MS;
    // All connections of a test come from one address.
    association.maxHandshakesPerAddress = association.maxHandshakes;
  });
  const second = await startNodeThatKnows([first.cluster.self.address]);
  await allUp([first, second]);
  return [first, second];
}

/** Expects both members to be up and reachable, and a further node to join through the first. */
export async function expectUnaffected(pair: Pair): Promise<void> {
  const [first] = pair;
  for (const { cluster } of pair) {
    expect([...cluster.membership].map(({ status, reachability }) => [status, reachability])).toEqual([
      ["up", "reachable"],
      ["up", "reachable"],
    ]);
  }
  const newNode = await startNodeThatKnows([first.cluster.self.address]);
  await allUp([...pair, newNode]);
}
