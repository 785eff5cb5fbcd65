import type { Listing } from "@rollcall/core";
import type { RegistryServer } from "../../harness/registries/registry.ts";
import { inTurns } from "../lib/rounds.ts";
import { percentile } from "../lib/statistics.ts";
import { verdicts } from "../lib/verdicts.ts";
import type { Subject } from "./subject.ts";

/** The limit is the floor plus this, or a multiple of the floor, whichever is more. */
const WITHIN_MS = 0.2;
const WITHIN_TIMES = 1.2;
/** Changes before the measurement, for connections, caches and compiled code. */
const WARM_UP = 50;
/** In milliseconds. A change that takes longer counts as missed. */
const LIMIT_MS = 10_000;

/** Waits for changes of one service. */
class Watcher {
  #awaited: { id: string; seen: (at: number) => void } | undefined;

  see(id: string): void {
    if (id === this.#awaited?.id) this.#awaited.seen(performance.now());
  }

  isAwaiting(listing: Listing): void {
    const { id } = this.#awaited ?? {};
    if (id !== undefined && listing.some((instance) => instance.id === id)) this.see(id);
  }

  /** Resolves with the time at which the change was seen. */
  awaits(id: string): Promise<number> {
    return new Promise((resolve, reject) => {
      const limit = setTimeout(() => reject(new Error(`The change was not seen within ${LIMIT_MS} ms.`)), LIMIT_MS);
      const seen = (at: number) => {
        clearTimeout(limit);
        resolve(at);
      };
      this.#awaited = { id, seen };
    });
  }
}

/**
 * Measures the time from a change, made by another client, until a watcher sees it. Rollcall's subscriber and the
 * bare client take turns, each with a service of its own, so that neither delays the other.
 */
export async function measureLatency(subject: Subject, changes: number): Promise<void> {
  await using server = await subject.registry.start({});
  const ours = await startOurs(subject, server);
  const bare = new Watcher();
  const stop = await subject.watch(server, "bare", (id) => bare.see(id));
  const change = async (service: "ours" | "bare", round: number) => {
    const number = WARM_UP + round;
    const id = `node-${number}`;
    const seen = { ours: ours.watcher, bare }[service].awaits(id);
    const startedAt = performance.now();
    const put = server.put(service, [{ host: "10.77.0.1", port: 7000 + (number % 1000), id }]);
    const ms = (await seen) - startedAt;
    await put;
    await server.remove(service, [{ host: "10.77.0.1", port: 7000 + (number % 1000), id }]);
    return { ms };
  };
  const measured = await inTurns({ ours: "ours", bare: "bare" } as const, changes, change, WARM_UP);
  await stop();
  await ours.stop();

  const [mine, floor] = [measured.median("ours", "ms"), measured.median("bare", "ms")];
  const at = (share: number) => (name: string) => percentile(measured.values(name, "ms"), share);
  const columns = { median: "ms", "10 %": at(0.1), "90 %": at(0.9), "99 %": at(0.99) } as const;
  measured.print(`ms from a change until it is seen, ${changes} changes each`, columns);
  verdicts.atMost("change to subscriber, median", mine, Math.max(floor * WITHIN_TIMES, floor + WITHIN_MS), " ms");
}

async function startOurs({ registry, options }: Subject, server: RegistryServer) {
  const discovery = registry.create(options("ours", server.port));
  const watcher = new Watcher();
  const listings = discovery.subscribe()[Symbol.asyncIterator]();
  await listings.next();
  void (async () => {
    for (let next = await listings.next(); !next.done; next = await listings.next()) watcher.isAwaiting(next.value);
  })();
  return { watcher, stop: () => discovery[Symbol.asyncDispose]() };
}
