/** The incidents of "What a fault costs", with real processes. Each prints how long the keys did not respond. */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, it, type TestContext } from "vitest";
import { addressOf } from "../../../harness/network/site.ts";
import { now } from "../../../harness/processes/protocol.ts";
import type { Registry } from "../../../harness/registries/registry.ts";
import { until } from "../../../harness/until.ts";
import { Platform, type RunningBackend, type Task } from "./platform.ts";

const [OLD_SECRET, NEW_SECRET] = ["k3Jx9vQ2mW7pL5tZ8cR1nB6y", "Hq4Fd0sG2aE9uV7iO3wX5zM8"];

/** @returns the milliseconds of the outage */
type Incident = (platform: Platform, test: TestContext & { readonly hasStore: boolean }) => Promise<number>;

/** From the start of the first of these processes until one of them has written the key. */
async function msUntilServed(...tasks: readonly Task[]): Promise<number> {
  const begun = await Promise.all(tasks.map((task) => task.firstEvent("begun")));
  const up = await Promise.any(tasks.map((task) => task.firstEvent("up").then(() => task)));
  return (await up.ask("served", "key")) - Math.min(...begun.map(({ at }) => at));
}

async function untilSituation(task: Task, wanted: RegExp): Promise<void> {
  await task.firstEvent("ready");
  await until(
    async () => wanted.test(await task.ask("situation")),
    () => `the situation matches ${wanted}. ${task}`,
  );
}

/** @returns when the process has ended */
async function drain(task: Task): Promise<number> {
  await task.ask("leave");
  await task.exited;
  return now();
}

/** Writes to `count` keys until all respond, and a machine has some. @returns the keys of that machine */
async function keysOn(machine: number, caller: Task, count: number): Promise<string[]> {
  const keys = Array.from({ length: count }, (_, at) => `key-${at}`);
  let hosts: (string | undefined)[] = [];
  await until(async () => {
    hosts = await Promise.all(keys.map((key) => caller.ask("add", key).catch(() => undefined)));
    return hosts.includes(addressOf(machine)) && !hosts.includes(undefined);
  }, `all keys respond, and machine ${machine} has some`);
  return keys.filter((_, at) => hosts[at] === addressOf(machine));
}

/** One of two nodes blocks for 2 s at a time. The other node writes to its keys twice a second. */
function batchWithGaps(gapMs: number): Incident {
  return async (platform, { expect, hasStore }) => {
    const [caller, busy] = (await platform.form(2)) as [Task, Task];
    const its = await keysOn(2, caller, 20);
    await busy.ask("batch", 2_000, gapMs);
    const calls: Promise<string | undefined>[] = [];
    for (let turn = 0; turn < 60; turn++, await sleep(500)) {
      calls.push(caller.ask("add", its[turn % its.length] as string).catch(() => undefined));
    }
    const failed = (await Promise.all(calls)).filter((host) => host === undefined);
    expect(busy.stderr).toContain("blocked again and again");
    if (hasStore) expect(500 * failed.length).toBeLessThanOrEqual(12_000);
    // Each call stands for half a second of the 30 s.
    return 500 * failed.length;
  };
}

export const INCIDENTS = {
  async "the only machine loses its network, and is replaced"(platform, { expect, hasStore }) {
    const [old] = await platform.form(1);
    await platform.isolate([1]);
    const next = platform.start(2);
    const ms = await msUntilServed(next);
    await expect(old.ask("read", "key")).rejects.toThrow(/may be cut off|no confirmation from its backend/);
    await platform.site.heal();
    await old.exited;
    if (hasStore) expect(await next.ask("read", "key")).toBe(2);
    return ms;
  },

  async "the only machine, with two containers, loses its network and is replaced"(platform, { expect }) {
    platform.hasContainers = true;
    const old = await platform.form(2);
    await platform.isolate([1, 2]);
    const next = platform.start(3);
    const ms = await msUntilServed(next);
    await next.firstEvent("started");
    await Promise.all(old.map((task) => expect(task.ask("read", "key")).rejects.toThrow()));
    return ms;
  },

  async "the only process is killed, and returns at a new address"(platform, { expect }) {
    await platform.lose(...(await platform.form(1)));
    const next = platform.start(2);
    await untilSituation(next, /previous cluster.* does not respond/);
    const ms = await msUntilServed(next);
    expect(next.stderr).toContain("the previous cluster, at 10.1.0.1:7337, does not respond");
    return ms;
  },

  async "the only process returns at a new address after 25 s"(platform) {
    await platform.lose(...(await platform.form(1)));
    await sleep(25_000);
    return await msUntilServed(platform.start(2));
  },

  async "the only process returns at a new address after a minute"(platform) {
    await platform.lose(...(await platform.form(1)));
    await sleep(60_000);
    return await msUntilServed(platform.start(2));
  },

  async "all of three machines are replaced"(platform) {
    await platform.lose(...(await platform.form(3)));
    const tasks = [4, 5, 6].map((machine) => platform.start(machine));
    const ms = await msUntilServed(...tasks);
    for (const task of tasks) await task.firstEvent("up");
    for (const task of tasks) await until(async () => (await task.ask("size")) === 3, "the three are one cluster");
    return ms;
  },

  async "a new process is filtered while the old one drains"(platform, { expect }) {
    const [old] = await platform.form(1);
    await platform.site.cut([1], [2]);
    const next = platform.start(2);
    await untilSituation(next, /runs, but this node cannot join it/);
    await sleep(5_000);
    expect(old.events("stopped")).toEqual([]);
    const endedAt = await drain(old);
    await platform.site.heal();
    return (await next.ask("served", "key")) - endedAt;
  },

  async "a new process blocks for 10 s while the old one drains"(platform) {
    const [old] = await platform.form(1);
    const next = platform.start(2, { blocksMs: 10_000 });
    const { at } = await next.firstEvent("begun");
    await sleep(5_000);
    const endedAt = Math.max(await drain(old), at + 10_000);
    await next.firstEvent("up");
    return (await next.ask("served", "key")) - endedAt;
  },

  async "all stop, and then all start"(platform) {
    const endedAt = await drain((await platform.form(1, OLD_SECRET))[0]);
    const next = platform.start(2, { secret: NEW_SECRET });
    await next.firstEvent("up");
    return (await next.ask("served", "key")) - endedAt;
  },

  async "a deploy changes the secret"(platform, { expect }) {
    const [old] = await platform.form(1, OLD_SECRET);
    const refused = platform.start(2, { secret: NEW_SECRET });
    await untilSituation(refused, /has refused this process/);
    const endedAt = await drain(old);
    await refused.exited;
    expect([refused.events("up"), refused.stderr]).toEqual([
      [],
      expect.stringContaining("has refused this process has gone"),
    ]);
    const next = platform.start(2, { secret: NEW_SECRET });
    await next.firstEvent("up");
    return (await next.ask("served", "key")) - endedAt;
  },

  async "three of six machines are lost 4 s apart"(platform) {
    const [caller, ...others] = await platform.form(6);
    const keys = await keysOn(4, caller, 120);
    const victims = others.slice(2);
    const lostAt = await platform.lose(victims[0] as Task);
    const served = Promise.all(keys.map((key) => caller.ask("served", key)));
    for (const victim of victims.slice(1)) await sleep(4_000).then(() => platform.lose(victim));
    const times = (await served).sort((one, other) => one - other);
    // The time of the first third. The next owner of the other keys may have been lost, too.
    return (times[Math.floor(times.length / 3)] as number) - lostAt;
  },

  "a batch blocks a node for 2 s at a time": batchWithGaps(30),
  "a batch leaves a node 5 ms between its blocks": batchWithGaps(5),
  "a batch leaves a node one turn between its blocks": batchWithGaps(0),

  async "a batch leaves the only node one turn between its blocks"(platform, { expect }) {
    const [only] = await platform.form(1);
    await only.ask("batch", 2_000, 0);
    await sleep(25_000);
    expect(only.events("stopped")).toEqual([]);
    return 0;
  },
} satisfies Record<string, Incident>;

export type IncidentName = keyof typeof INCIDENTS;

/** Declares a test for each incident, with one server for all. In none of them may the singleton run twice. */
export function playIncidents(name: string, registry: () => Registry, incidents: readonly IncidentName[]): void {
  const hasStore = ["postgres", "mysql", "mongodb"].includes(name);
  let backend: RunningBackend;
  beforeAll(async () => {
    backend = { name, hasStore, server: await registry().start({}) };
  });
  afterAll(() => backend?.server[Symbol.asyncDispose]());

  it.concurrent.for(incidents)(
    "serve again, with one instance, after %s",
    { timeout: 240_000 },
    async (incident, test) => {
      const platform = await Platform.create(backend, test.onTestFinished);
      const play: Incident = INCIDENTS[incident];
      const ms = await play(platform, Object.assign(test, { hasStore }));
      test.expect(platform.overlaps()).toEqual([]);
      // The console of a test that passes is not shown.
      process.stdout.write(`${name}: ${incident}: ${(ms / 1_000).toFixed(1)} s\n`);
    },
  );
}
