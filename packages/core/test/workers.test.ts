import { VirtualClock } from "@rollcall/testkit";
import { expect, it, onTestFinished } from "vitest";
import { type AddressRecords, isReady, isWorker, registrationByAddress } from "../src/adapter/index.js";
import { defineDiscovery, formatEndpoint, type ServiceInstance, unreadable } from "../src/index.js";

const TTL_MS = 15_000;

/**
 * A registry with one record for each address. `beforeWrite` can delay the writes of the service that clients read,
 * and `afterWrite` can lose the response to a write.
 */
function registry({ hasIndex = true } = {}) {
  const clock = new VirtualClock();
  const rows = new Map<string, { suffix: string; self: ServiceInstance; writer: string; until: number }>();
  const state = {
    writes: 0,
    recordsRead: 0,
    beforeWrite: async (_: ServiceInstance) => {},
    afterWrite: async () => {},
  };
  const listed = (suffix: string) =>
    [...rows.values()].filter((row) => row.suffix === suffix && row.until > clock.now()).map(({ self }) => self);
  const recordsOf = (suffix: string): AddressRecords => ({
    async lookup({ hosts }) {
      if (!hasIndex) return [unreadable("A record is no JSON."), ...listed(suffix)];
      const found = listed(suffix).filter(({ host }) => !hosts || (hosts.first <= host && host <= hosts.last));
      state.recordsRead += found.length;
      return found;
    },
    registration(first, writer) {
      const key = suffix + formatEndpoint(first);
      return {
        async register(self) {
          if (suffix === "") await state.beforeWrite(self);
          state.writes++;
          rows.set(key, { suffix, self, writer, until: clock.now() + TTL_MS });
          await state.afterWrite();
        },
        async update(self, request) {
          const row = rows.get(key);
          if (row === undefined || row.writer === writer || row.until <= clock.now())
            await this.register(self, request);
        },
        async renew() {
          const row = rows.get(key);
          if (row === undefined || row.until <= clock.now()) return false;
          if (row.writer === writer) row.until = clock.now() + TTL_MS;
          return true;
        },
        unregister: async () => rows.get(key)?.writer === writer && rows.delete(key),
      };
    },
  });
  /** Without a pid, the process announces itself as a plain server. @param isAlive whether the process still renews */
  async function worker(
    pid: number | undefined,
    { host = "10.0.0.7", port = 80, ready = true, isAlive = true, version = "1" } = {},
  ) {
    const discovery = defineDiscovery({
      name: "acme",
      clock: isAlive ? clock : new VirtualClock(),
      lookup: async () => [],
      registration: (self) => registrationByAddress(self, `writer-${pid}`, recordsOf),
    });
    onTestFinished(() => discovery[Symbol.asyncDispose]());
    const metadata = { ready: String(ready), version };
    return await discovery.announce({
      host,
      port,
      ...(pid && { id: `${host}:${port}:worker-${pid}` }),
      metadata,
    });
  }
  return Object.assign(state, { clock, listed, readiness: () => listed("").map(isReady), worker });
}

it("the record of workers has no id, so that clients do not take each worker for a restart", async () => {
  const { listed, worker } = registry();
  await worker(1);
  expect(listed("")).toEqual([{ host: "10.0.0.7", port: 80, metadata: { ready: "true", version: "1" } }]);
});

it("a worker that starts as not ready leaves the address ready", async () => {
  const { clock, readiness, worker } = registry();
  await worker(1);
  await worker(2, { ready: false });
  expect(readiness()).toEqual([true]);
  await clock.advance(60_000);
  expect(readiness()).toEqual([true]);
});

it("a ready worker at another port does not keep an address listed", async () => {
  const { listed, worker } = registry();
  await worker(1, { port: 8080 });
  await (await worker(2, { port: 80 }))[Symbol.asyncDispose]();
  expect(listed("")).toMatchObject([{ port: 8080 }]);
});

it("workers that stop at the same time withdraw their address", async () => {
  const { readiness, worker } = registry();
  const workers = [await worker(1), await worker(2), await worker(3)];
  await Promise.all(workers.map((each) => each[Symbol.asyncDispose]()));
  expect(readiness()).toEqual([]);
});

it("a pause whose write overtakes that of a new worker leaves the address ready", async () => {
  const world = registry();
  const first = await world.worker(1);
  world.beforeWrite = async (self) => void (isReady(self) || (await world.worker(2)));
  await first.setReady?.(false);
  expect(world.readiness()).toEqual([true]);
});

it("after the crash of the only ready worker, the address stays listed as not ready, and is only renewed", async () => {
  const world = registry();
  await world.worker(1, { isAlive: false });
  await world.worker(2, { ready: false });
  await world.clock.advance(2 * TTL_MS);
  const { writes } = world;
  await world.clock.advance(60_000);
  expect([world.readiness(), world.writes]).toEqual([[false], writes]);
});

it("a worker that is not ready, or stops, leaves the record of a plain server at its address alone", async () => {
  const { readiness, worker } = registry();
  await worker(undefined);
  const second = await worker(2, { ready: false });
  expect(readiness()).toEqual([true]);
  await second[Symbol.asyncDispose]();
  expect(readiness()).toEqual([true]);
});

it("the metadata of a worker end with it", async () => {
  const { listed, worker } = registry();
  await worker(1);
  await (await worker(2, { version: "2" }))[Symbol.asyncDispose]();
  expect(listed("")).toMatchObject([{ metadata: { ready: "true", version: "1" } }]);
});

it("the address has the metadata of its first ready worker, whichever has started last", async () => {
  const { listed, worker } = registry();
  await worker(1, { version: "1", ready: false });
  await worker(2, { version: "2" });
  await worker(3, { version: "3" });
  expect(listed("")).toMatchObject([{ metadata: { ready: "true", version: "2" } }]);
});

it("the metadata of a crashed worker end when its record has expired", async () => {
  const { clock, listed, worker } = registry();
  await worker(2);
  await worker(1, { version: "2", isAlive: false });
  await clock.advance(TTL_MS + 5_000);
  expect(listed("")).toMatchObject([{ metadata: { ready: "true", version: "1" } }]);
});

it("the renewal of a ready worker corrects a pause that was written late, by a worker that then crashed", async () => {
  const world = registry();
  const first = await world.worker(1, { isAlive: false });
  world.beforeWrite = async (self) => {
    if (isReady(self)) return;
    await world.worker(2);
    world.afterWrite = () => Promise.reject(new Error("the connection broke"));
  };
  await expect(first.setReady?.(false)).rejects.toThrow("the connection broke");
  world.afterWrite = async () => {};
  expect(world.readiness()).toEqual([false]);
  await world.clock.advance(5_000);
  expect(world.readiness()).toEqual([true]);
});

it("a ready worker takes over a record that says the same, so that a plain server cannot withdraw it", async () => {
  const { readiness, worker } = registry();
  const plain = await worker(undefined);
  await worker(2);
  await plain[Symbol.asyncDispose]();
  expect(readiness()).toEqual([true]);
});

it("a worker that stops does not prolong the record of a crashed one", async () => {
  const { clock, readiness, worker } = registry();
  await worker(1, { isAlive: false });
  const second = await worker(2, { isAlive: false });
  await clock.advance(TTL_MS - 1);
  await second.setReady?.(false);
  await second[Symbol.asyncDispose]();
  await clock.advance(1);
  expect(readiness()).toEqual([]);
});

it("what a worker reads does not grow with the number of machines", async () => {
  const recordsReadBeside = async (machines: number) => {
    const world = registry();
    for (let at = 0; at < machines; at++) await world.worker(1, { host: `10.0.0.${70 + at}`, isAlive: false });
    world.recordsRead = 0;
    const announcement = await world.worker(1);
    await announcement.setReady?.(false);
    await world.clock.advance(5_000);
    await announcement[Symbol.asyncDispose]();
    return world.recordsRead;
  };
  expect(await recordsReadBeside(20)).toBe(await recordsReadBeside(0));
});

it.each([
  ["10.0.0.7:80:worker-12", true],
  ["10.0.0.7:81:worker-12", false],
  ["10.0.0.7:80:worker-12b", false],
  ["10.0.0.7:80:worker-", false],
  [undefined, false],
])("an instance at 10.0.0.7:80 with the id %s is a worker: %s", (id, expected) => {
  expect(isWorker({ host: "10.0.0.7", port: 80, ...(id && { id }) })).toBe(expected);
});

it("a worker whose own record has expired registers again, and closes both of its registrations at the end", async () => {
  const calls: string[] = [];
  const self = { host: "10.0.0.7", port: 80, id: "10.0.0.7:80:worker-1" };
  const registration = registrationByAddress(self, "writer", (suffix) => {
    const step = (name: string) => async () => calls.push(`${name} orders${suffix}`) < 0;
    const [register, update, renew, unregister] = [step("register"), step("update"), step("renew"), step("unregister")];
    return {
      lookup: async () => [],
      registration: () => ({ renewMs: 70, register, update, renew, unregister, close: step("close") }),
    };
  });
  expect([registration.renewMs, await registration.renew?.(self, {} as never)]).toEqual([70, false]);
  await registration.close?.(self, {} as never);
  expect(calls).toEqual(["renew orders#workers", "close orders#workers", "close orders"]);
});

it("workers follow only their own records in a registry that returns all records, also unreadable ones", async () => {
  const acme = registry({ hasIndex: false });
  await acme.worker(1, { host: "10.0.0.6", version: "other host" });
  await acme.worker(1, { port: 79, version: "other port" });
  await acme.worker(3, { version: "later" });
  await acme.worker(2);
  const { writes } = acme;
  await acme.clock.advance(2 * TTL_MS);
  expect(acme.listed("").map(({ metadata }) => metadata?.version)).toEqual(["other host", "other port", "1"]);
  expect(acme.writes).toBe(writes);
});
