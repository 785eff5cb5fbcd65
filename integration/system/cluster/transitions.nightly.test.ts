import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { type ClusterSettings, quietLogger } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { inMemoryDiscovery } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { sqliteBackend } from "@rollcall/sqlite";
import { describe, expect, it, onTestFinished } from "vitest";
import { TestAuthority } from "../../../packages/membership/test/support/certificates.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { allUp, IN_TIME, startNode } from "./support/node.ts";

type Step = Partial<Pick<ClusterSettings, "insecure" | "secret" | "tls" | "transition">>;

const authority = await TestAuthority.create();
const tls = { ca: authority.certificate, ...(await authority.issue()) };
const secret = "c2VjcmV0IG9mIGEgdGVzdCBhbmQgbm9ib2R5IGVsc2U=";

/** The documented steps. A cluster starts with the first, and rolls through the others and back. */
const PATHS: readonly (readonly [name: string, steps: readonly [Step, ...Step[]]])[] = [
  [
    "no protection over a secret to TLS alone",
    [
      { insecure: true },
      { insecure: true, secret, transition: "secret" },
      { secret },
      { secret, tls, transition: "tls" },
      { secret, tls },
      { secret, tls, transition: "secret" },
      { tls },
    ],
  ],
  // With the backend, the default is a generated secret.
  ["the default to a secret", [{}, { secret, transition: "secret" }, { secret }]],
  ["the default to TLS", [{}, { tls, transition: "tls" }, { tls }]],
];

/** Each creates what the nodes of one cluster share, and returns a function for the settings of a node. */
const SETUPS: readonly (readonly [name: string, prepare: () => () => Partial<ClusterSettings>])[] = [
  [
    "without a backend",
    () => {
      const discovery = inMemoryDiscovery();
      return () => ({ discovery });
    },
  ],
  [
    "with the SQLite backend",
    () => {
      const path = join(temporaryFolder("transitions", onTestFinished), "cluster.db");
      return () => ({ backend: sqliteBackend({ path }) });
    },
  ],
];

const SIZE = 3;
const KEYS = ["a", "b", "c", "d", "e", "f"];
/** Refusals that `rollcall explain` or an alert would report. */
const ALARMING = /CERTIFICATE_REFUSED|NOT_UNDERSTOOD|UNAUTHENTICATED/;

class Counter extends DistributedActor.with("next") {
  #count = 0;
  next(): number {
    return ++this.#count;
  }
  onPassivate(): number {
    return this.#count;
  }
  onActivate(count: number | undefined): void {
    this.#count = count ?? 0;
  }
}

/** Nodes that call entities and a singleton without a pause, and note everything that must not happen. */
function workload() {
  const faults = new Set<string>();
  const results = new Set<string>();
  let instances = 0;
  class Single extends Counter {
    protected override onStart(): void {
      if (++instances > 1) faults.add("two singletons run");
    }
    protected override onStop(): void {
      instances--;
    }
  }
  const call = async (name: string, counter: { next(): Promise<number> }) => {
    try {
      const result = `${name} ${await counter.next()}`;
      if (results.has(result)) faults.add(`${name} has returned a number twice`);
      results.add(result);
    } catch (error) {
      faults.add(String(error));
    }
  };
  const start = async (own: Partial<ClusterSettings>) => {
    const system = await startNode((settings) => {
      settings.node.host = "127.0.0.1";
      Object.assign(settings, { logger: quietLogger }, own);
    });
    const single = system.singleton.host("single", Single);
    const counters = entities(system).host("counter", Counter);
    await system.cluster.joined(IN_TIME);
    let rounds = 0;
    let isStopping = false;
    const calling = (async () => {
      for (; !isStopping; rounds++) {
        await Promise.all([call("single", single), ...KEYS.map((key) => call(key, counters.get(key)))]);
        await setImmediate();
      }
    })();
    const stop = async () => {
      isStopping = true;
      await calling;
      for (const { code, reason } of system.cluster.explain().refusals) if (ALARMING.test(code)) faults.add(reason);
      await system.shutdown();
    };
    onTestFinished(stop);
    await expect.poll(() => rounds).toBeGreaterThan(0);
    return { system, stop };
  };
  return { faults, start };
}

describe.each(SETUPS)("a cluster %s", (_, prepare) => {
  it.each(PATHS)(
    "rolling restarts lead from %s and back, without a failed call or a second singleton",
    async (_, steps) => {
      const shared = prepare();
      const { faults, start } = workload();
      const nodes = await Promise.all(Array.from({ length: SIZE }, () => start({ ...shared(), ...steps[0] })));
      for (const step of [...steps.slice(1), ...steps.slice(0, -1).reverse()]) {
        for (let restarts = 0; restarts < SIZE; restarts++) {
          await nodes.shift()?.stop();
          nodes.push(await start({ ...shared(), ...step }));
          await allUp(nodes.map(({ system }) => system));
          expect([...faults]).toEqual([]);
        }
        for (const { system } of step.tls === undefined ? [] : nodes) {
          await expect.poll(() => system.cluster.explain().tls?.connections.open).toBe(SIZE - 1);
        }
      }
      for (const { stop } of nodes) await stop();
      expect([...faults]).toEqual([]);
    },
    120_000,
  );
});
