/** One row of the table in docs/reference/measurements.md: a registry of three servers loses one of them, or its quorum. */
import { setTimeout as pause } from "node:timers/promises";
import type { Announcer, ServiceDiscovery, ServiceInstance } from "@rollcall/core";
import type { DefinedLease } from "@rollcall/core/lease";
import { describe, expect, it } from "vitest";
import type { Cleanup } from "../cleanup.ts";
import { IN_TIME_MS } from "../timeouts.ts";
import { until } from "../until.ts";
import { idOf } from "./numbers.ts";
import { RecordingSubscriber } from "./recording-subscriber.ts";

/** A change, or else a report, reaches each watcher within this time after the loss, in milliseconds. */
const PROMISED_MS = 45_000;
/** Longer than the default lifetime of registrations and leases, so that missing renewals show, in milliseconds. */
const OBSERVED_MS = 25_000;
const RETRY_MS = 500;
/** Each instance has its own client. */
const HEALTHY = [1, 2, 3, 4, 5, 6];
const ADDED = 7;

/** A server that is cut off does not reach its peers, but clients still reach it. */
export type Loss = "killed" | "frozen" | "cut off";
export type Cell = Loss | "no quorum";

/** A running registry of three servers. */
export interface ReplicatedRegistry<Server> {
  /** Creates the adapter with default options, for all servers. The first one watches. The cell disposes it. */
  discovery(): Promise<ServiceDiscovery & Partial<Announcer> & AsyncDisposable>;
  /** The same for leases. The holder has to keep its lease while one server is lost. */
  lease?(): DefinedLease;
  /** Registers an instance through a healthy server, if the adapter cannot announce. Is repeated if it fails. */
  put?(instance: ServiceInstance): Promise<unknown>;
  /** Whether a new watcher gets a listing without a quorum. */
  readonly startsStale?: boolean;
  /** The server on which the watcher depends. Is called while the watcher is the only client. */
  inUse(): Promise<Server>;
  lose(server: Server, how: Loss): Promise<void>;
  /** Ends two servers. Resolves with a function that restores the quorum. */
  loseQuorum(inUse: Server): Promise<() => Promise<unknown>>;
}

export interface ServerLossRow<Server> {
  readonly name: string;
  /** Starts the servers of one cell. */
  start(onEnd: Cleanup): Promise<ReplicatedRegistry<Server>>;
  /** What the watcher reports without a quorum. Undefined if the registry needs none: the promise then holds. */
  readonly cause: RegExp | undefined;
}

/** Defines the tests of a row. They run concurrently, and print their seconds. */
export function serverLoss<Server>(
  row: ServerLossRow<Server>,
  cells: readonly Cell[] = ["killed", "frozen", "cut off", "no quorum"],
): void {
  describe(`${row.name}, with three servers,`, { concurrent: true, timeout: 400_000 }, () => {
    for (const cell of cells) {
      const cause = cell === "no quorum" ? row.cause : undefined;
      const fault = cell === "no quorum" ? "two servers are killed" : `the server in use is ${cell}`;
      const outcome = cause ? "names the cause and recovers" : "delivers a change";
      it(`keeps its listing, ${outcome} when ${fault}`, async ({ onTestFinished }) => {
        const scene = await begin(await row.start(onTestFinished), onTestFinished);
        const result = await (cause ? outlastOutage(scene, cause) : keepPromise(scene, cell, onTestFinished));
        process.stdout.write(`${row.name} | ${cell} | ${result}\n`);
      });
    }
  });
}

type Scene<Server> = Awaited<ReturnType<typeof begin<Server>>>;

async function begin<Server>(registry: ReplicatedRegistry<Server>, onEnd: Cleanup) {
  const open = async () => {
    const discovery = await registry.discovery();
    onEnd(() => discovery[Symbol.asyncDispose]());
    return discovery;
  };
  const add = async (number: number) => {
    const instance = { host: `10.77.0.${number}`, port: 7337, id: idOf(number) };
    const discovery = await eventually(open);
    await eventually(async () => registry.put?.(instance) ?? discovery.announce?.(instance, { report() {} }));
  };
  const watcher = new RecordingSubscriber(await open(), { noticeMs: PROMISED_MS, recoveryMs: PROMISED_MS });
  onEnd(() => watcher[Symbol.asyncDispose]());
  await until(
    () => watcher.isLive,
    () => `the watcher has a listing. ${watcher}`,
  );
  const server = await registry.inUse();
  await Promise.all(HEALTHY.map(add));
  await watcher.lists(HEALTHY);
  return { registry, server, watcher, add };
}

async function keepPromise<Server>({ registry, server, watcher, add }: Scene<Server>, cell: Cell, onEnd: Cleanup) {
  const lease = registry.lease?.();
  onEnd(() => lease?.[Symbol.asyncDispose]());
  const held = await eventually(async () => lease?.acquire("billing", { owner: "holder" }));

  await (cell === "no quorum" ? registry.loseQuorum(server) : registry.lose(server, cell));
  const [elapsed, observed] = [stopwatch(), pause(OBSERVED_MS)];
  await Promise.all([add(ADDED), watcher.lists([...HEALTHY, ADDED], PROMISED_MS)]);
  const result = `change after ${elapsed()}`;
  await observed;
  // The first change may have passed through the lost server, before the others replaced it.
  await Promise.all([add(ADDED + 1), watcher.lists([...HEALTHY, ADDED, ADDED + 1], PROMISED_MS)]);
  expect(watcher.dropped(HEALTHY), String(watcher)).toEqual([]);
  if (lease) {
    expect(held?.lost.aborted, String(held?.lost.reason)).toBe(false);
    const version = await lease.values?.replace("record", "written", { version: undefined });
    expect(await lease.values?.read("record")).toEqual({ value: "written", version });
  }
  return result;
}

async function outlastOutage<Server>({ registry, server, watcher, add }: Scene<Server>, cause: RegExp) {
  const restore = await registry.loseQuorum(server);
  const [sinceLoss, observed] = [stopwatch(), pause(OBSERVED_MS)];
  await until(
    () => watcher.problems.some(({ message }) => cause.test(message)),
    () => `the watcher reports ${cause}. ${watcher}`,
    PROMISED_MS,
  );
  const reported = sinceLoss();
  if (registry.startsStale) {
    await using discovery = await registry.discovery();
    await using late = new RecordingSubscriber(discovery, { noticeMs: PROMISED_MS, recoveryMs: PROMISED_MS });
    await until(
      () => late.listings.at(-1)?.length === HEALTHY.length,
      () => `a new watcher has a listing. ${late}`,
    );
  }
  await observed;
  expect(watcher.problems.at(-1)?.message).toMatch(cause);
  expect(watcher.dropped(HEALTHY), String(watcher)).toEqual([]);

  await restore();
  const sinceReturn = stopwatch();
  await Promise.all([add(ADDED), watcher.lists([...HEALTHY, ADDED])]);
  const since = watcher.listings.findIndex((ids) => ids.length > 0);
  expect(watcher.listings.slice(since), String(watcher)).not.toContainEqual([]);
  return `reported after ${reported}, recovered after ${sinceReturn()}`;
}

function stopwatch(): () => string {
  const begun = performance.now();
  return () => `${Math.ceil((performance.now() - begun) / 1000)} s`;
}

/** Repeats a first request, as a starting node does. */
async function eventually<T>(request: () => Promise<T>): Promise<T> {
  for (const last = performance.now() + IN_TIME_MS; ; await pause(RETRY_MS)) {
    try {
      return await request();
    } catch (error) {
      if (performance.now() > last) throw error;
    }
  }
}
