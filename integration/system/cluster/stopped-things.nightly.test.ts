/**
 * What a program starts and stops while its nodes keep running must leave nothing in their memory. The test is nightly
 * because it computes for more than a minute, mostly to hand over jobs and shards.
 */

import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { register } from "@prometheus-io/client";
import { type ClusterSystem, lease } from "@rollcall/cluster";
import { DistributedActor, deadLetters, receptionKey } from "@rollcall/cluster/actors";
import { entities, workers } from "@rollcall/entities";
import { clusterMetrics, managementServer } from "@rollcall/management";
import { schedule } from "@rollcall/schedule";
import { SimulatedCluster } from "@rollcall/testkit";
import { presence, topic, topicPattern } from "@rollcall/topics";
import { describe, expect, it } from "vitest";

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

/** What one start and stop may leave on one node, in bytes. */
const LIMIT_BYTES = 2_000;
const STARTS = 1_000;
/** The starts before the first measurement. They compile the code, and create what a node has only once. */
const WARM_UP = 300;
/** So many things run at once, which shares the cost of the virtual time among them. */
const AT_ONCE = 50;

class Counter extends DistributedActor.with("add") {
  #count = 0;

  async add(): Promise<number> {
    return ++this.#count;
  }
}

class Waiter extends DistributedActor.with() {
  async run(signal: AbortSignal): Promise<void> {
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
  }
}

type Stop = () => unknown;
/** Starts a thing on one node. Each node calls it with the same names. */
type Start = (node: ClusterSystem, name: string) => Stop | Promise<Stop>;

const job =
  (store: boolean): Start =>
  async (node, name) => {
    const running = schedule(node, name, "0 8 * * *", () => {}, { timezone: "UTC", ...(store && { store }) });
    await running.runNow();
    return () => running.stop();
  };

const singleton =
  (store: boolean): Start =>
  async (node, name) => {
    await node.singleton.host(name, { actor: Counter, ...(store && { store }) }).add();
    return () => node.singleton.stop(name);
  };

const entityType =
  (store: boolean): Start =>
  async (node, name) => {
    const type = entities(node).host(name, { actor: Counter, ...(store && { store }) });
    await type.get("key").add();
    return () => entities(node).stop(name);
  };

function read(iterable: AsyncIterable<unknown>): Stop {
  const iterator = iterable[Symbol.asyncIterator]();
  void iterator.next();
  return () => iterator.return?.();
}

const dispose = (thing: AsyncDisposable) => () => thing[Symbol.asyncDispose]();

const NAMED: Record<string, Start> = {
  "a job": job(false),
  "a stored job": job(true),
  "a singleton": singleton(false),
  "a stored singleton": singleton(true),
  "a worker": async (node, name) => {
    const type = workers(node).proxy("hosted", Waiter);
    await type.add(name);
    return () => type.remove(name);
  },
  "an actor": async (node, name) => {
    const actor = node.spawn({ actor: Counter, name });
    await actor.add();
    return () => node.stopActor(actor);
  },
  "a registration": (node, name) => {
    const actor = node.resolve(Counter, { node: node.cluster.self, name: "lasting" });
    return node.receptionist.register(receptionKey<Counter>(name), actor).unregister;
  },
  "a listing": (node, name) => read(node.receptionist.listing(receptionKey(name))),
  "a subscription to a topic": async (node, name) => {
    const subscription = topic(node, name).subscribe();
    await subscription.ready;
    await topic(node, name).publish("value");
    return dispose(subscription);
  },
  "a subscription to a pattern": async (node, name) => {
    const subscription = topicPattern(node, `${name}.*`).subscribe();
    await subscription.ready;
    await topic(node, `${name}.part`).publish("value");
    return dispose(subscription);
  },
  "the last value of a topic": async (node, name) => {
    const kept = topic(node, name, { keepLast: true });
    await kept.publish("value");
    return () => kept.release();
  },
  "an entry of a presence": (node, name) => dispose(presence(node, name).track("key")),
  "a subscription to a presence": async (node, name) => {
    const subscription = presence(node, name).subscribe();
    await subscription.ready;
    return dispose(subscription);
  },
  "a lease": async (node, name) => dispose(await lease(node, `${name}-${node.cluster.self.host}`)),
};

/** After `stop`, a node keeps a type as it keeps a proxy, because actors and operators can still call it by its name. */
const TYPES: Record<string, Start> = {
  "a type of entities": entityType(false),
  "a type of stored entities": entityType(true),
  "a type of workers": (node, name) => {
    workers(node).host(name, { actor: Waiter, count: 1 });
    return () => workers(node).stop(name);
  },
};

const UNNAMED: Record<string, Start> = {
  "a watch of an actor": (node) => {
    const watches = [...node.cluster.membership].map((member) =>
      node.watchTermination(node.resolve(Counter, { node: member.node, name: "lasting" }), () => {}),
    );
    return () => watches.map((watch) => watch.unwatch());
  },
  "a reader of cluster events": (node) => read(node.cluster.events),
  "a reader of dead letters": async (node) => {
    const stop = read(deadLetters(node));
    const missing = node.resolve(Counter, { node: node.cluster.self, name: "missing" });
    await missing.add().catch(() => {});
    return stop;
  },
  "a wait for members": (node) => {
    const abort = new AbortController();
    const ended = node.cluster.waitFor({ atLeast: 3, signal: abort.signal }).catch(() => {});
    return () => {
      abort.abort();
      return ended;
    };
  },
  "a handle of the metrics": (node) => {
    clusterMetrics(node, { registry: register });
    return () => {};
  },
  "a management server": async (node) => dispose(await managementServer(node, { port: 0 })),
  "a management server with readiness checks": async (node) =>
    dispose(await managementServer(node, { port: 0, ready: { database: () => true } })),
};

/** The bytes that each start and stop leaves on each of two nodes. */
async function bytesLeftBy(start: Start, names: number): Promise<number> {
  await using world = new SimulatedCluster({ backend: true });
  const { clock } = world;
  const nodes = [await world.start(), await world.start()];
  for (const node of nodes) {
    node.spawn({ actor: Counter, name: "lasting" });
    workers(node).host("hosted", { actor: Waiter, store: true });
  }
  await clock.advance(5_000);
  let started = 0;
  const heapAfter = async (starts: number) => {
    for (const end = started + starts; started < end;) {
      const batch = Array.from({ length: AT_ONCE }, () => `name-${started++ % names}`);
      const stops = await clock.settle(Promise.all(batch.flatMap((name) => nodes.map((node) => start(node, name)))));
      await clock.advance(200);
      await clock.settle(Promise.all(stops.map((stop) => stop())));
    }
    await clock.advance(120_000);
    collectGarbage();
    return process.memoryUsage().heapUsed;
  };
  const before = await heapAfter(WARM_UP);
  return Math.round(((await heapAfter(STARTS)) - before) / STARTS / nodes.length);
}

describe("a node keeps less than 2 kB", () => {
  it.each(Object.entries({ ...NAMED, ...TYPES, ...UNNAMED }))(
    "for %s that starts and stops again and again",
    async (_, start) => {
      expect(await bytesLeftBy(start, AT_ONCE)).toBeLessThan(LIMIT_BYTES);
    },
  );

  it.each(Object.entries(NAMED))("for %s that has a new name at each start", async (_, start) => {
    expect(await bytesLeftBy(start, Infinity)).toBeLessThan(LIMIT_BYTES);
  });
});

describe("a stopped type that has a new name at each start", () => {
  it.each(["a type of entities", "a type of stored entities"])(
    "keeps under 2 kB besides the proxy, as %s",
    async (what) => {
      const proxy: Start = (node, name) => {
        entities(node).proxy(name, Counter).get("key");
        return () => {};
      };
      const bytes = await bytesLeftBy(TYPES[what] as Start, Infinity);
      expect(bytes - (await bytesLeftBy(proxy, Infinity))).toBeLessThan(LIMIT_BYTES);
    },
  );

  // Besides the proxy, the node keeps the last plan and the crash counts, with which it goes on if it hosts the type again.
  it("keeps no more than measurements.md says, as a type of workers", async () => {
    expect(await bytesLeftBy(TYPES["a type of workers"] as Start, Infinity)).toBeLessThan(65_000);
  });
});
