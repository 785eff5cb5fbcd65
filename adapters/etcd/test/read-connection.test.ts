import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { EtcdApi } from "../src/api/etcd-api.js";
import { GrpcError, STATUS } from "../src/grpc/grpc-error.js";
import { type EtcdDiscoveryOptions, etcdDiscovery } from "../src/index.js";
import { checkOptions } from "../src/options.js";
import { ReadConnection } from "../src/read-connection.js";
import { FakeEtcd, PATHS } from "./support/fake-etcd.js";
import { MemoryEtcd } from "./support/memory-etcd.js";

const DOWN = new GrpcError(STATUS.UNAVAILABLE, "it is down");

/** Two members, of which `a` is tried first. A test decides the outcome of each request. */
function open(more: Partial<EtcdDiscoveryOptions> = {}) {
  const clock = new VirtualClock();
  const client = new MemoryEtcd().client("a", "b");
  const options = checkOptions({ service: "orders", client, clock, random: () => 0.99, ...more });
  const shared = new ReadConnection();
  const connections: EtcdApi[] = [];
  const closed = new Set<EtcdApi>();
  /** Such as `a1` for the first connection, which leads to the member `a`. */
  const nameOf = (etcd: EtcdApi) => `${etcd.url.at(-2)}${connections.indexOf(etcd) + 1}`;
  const read = (respond: (connection: string) => unknown = () => {}, signal = new AbortController().signal) => {
    const ask = async (etcd: EtcdApi) => {
      if (!connections.includes(etcd)) {
        connections.push(etcd);
        etcd.close = () => void closed.add(etcd);
      }
      await respond(nameOf(etcd));
      return nameOf(etcd);
    };
    const reading = shared.read({ name: "etcd(orders)", options, signal, ask });
    reading.catch(() => {});
    return reading;
  };
  return {
    read,
    settle: () => clock.advance(0),
    stillOpen: () => connections.filter((each) => !closed.has(each)).map(nameOf),
  };
}

const failsOn = (failing: string) => (connection: string) => connection === failing && Promise.reject(DOWN);

describe("the connection of readers", () => {
  it("is shared by readers that arrive together or later, and closes with the last one", async () => {
    const { read, stillOpen } = open();
    const readers = [...(await Promise.all([read(), read()])), await read()];
    expect(readers.map(({ first }) => first)).toEqual(["a1", "a1", "a1"]);
    for (const reader of readers) {
      expect(stillOpen()).toEqual(["a1"]);
      reader.release();
      reader.release();
    }
    expect(stillOpen()).toEqual([]);
    expect((await read()).first).toBe("a2");
  });

  it("leads to another member after a reader has failed on it", async () => {
    const { read } = open();
    const failing = await read();
    failing.failure(DOWN);
    failing.release();
    expect((await read()).first).toBe("b2");
  });

  it("is replaced by one to another member if a request fails on it, and stays open for its readers", async () => {
    const { read, stillOpen } = open();
    const earlier = await read();
    expect((await read(failsOn("a1"))).first).toBe("b2");
    expect((await read()).first).toBe("b2");
    expect(stillOpen()).toEqual(["a1", "b2"]);
    earlier.release();
    expect(stillOpen()).toEqual(["b2"]);
  });

  it.each([
    ["succeeds", (done: PromiseWithResolvers<void>) => done.resolve(), ["b2"]],
    ["fails", (done: PromiseWithResolvers<void>) => done.reject(DOWN), []],
  ])("serves new readers during an attempt to replace it, and closes when that %s", async (_, finish, left) => {
    const { read, settle, stillOpen } = open();
    const earlier = await read();
    const done = Promise.withResolvers<void>();
    const replacing = read((connection) => failsOn("a1")(connection) || done.promise);
    await settle();
    earlier.release();
    const meanwhile = await read();
    meanwhile.release();
    expect([meanwhile.first, stillOpen()]).toEqual(["a1", ["a1", "b2"]]);
    finish(done);
    await Promise.allSettled([replacing]);
    expect(stillOpen()).toEqual(left);
  });

  it("stays in use if only the request of one reader fails on all members", async () => {
    const { read, stillOpen } = open();
    await read();
    const denied = () => Promise.reject(new GrpcError(STATUS.PERMISSION_DENIED, "denied"));
    const message = expect.stringContaining("ROLE read --prefix rollcall/orders/");
    await expect(read(denied)).rejects.toMatchObject({ code: "FORBIDDEN", message });
    expect([(await read()).first, stillOpen()]).toEqual(["a1", ["a1"]]);
  });

  it("gets no new readers after one has reported a failure, which does not affect its successor", async () => {
    const { read, settle, stillOpen } = open();
    const [one, other] = [await read(), await read()];
    expect(one.failure(DOWN)).toMatchObject({ adapter: "etcd(orders)", code: "UNAVAILABLE", cause: DOWN });
    one.release();
    const next = await read();
    other.failure(DOWN);
    void read(() => new Promise(() => {}));
    await settle();
    other.release();
    expect(next.etcd).not.toBe(one.etcd);
    expect([(await read()).first, stillOpen()]).toEqual([next.first, [next.first]]);
  });

  it.each([
    ["UNAVAILABLE", DOWN],
    ["TIMED_OUT", new GrpcError(STATUS.DEADLINE_EXCEEDED, "no response")],
    ["UNAUTHENTICATED", new GrpcError(STATUS.UNAUTHENTICATED, "wrong password")],
    ["MISCONFIGURED", Object.assign(new Error("expired"), { code: "CERT_HAS_EXPIRED" })],
  ])("fails all waiting readers with %s, because their attempts would fail, too", async (code, error) => {
    const { read } = open();
    const results = await Promise.allSettled([read(() => Promise.reject(error)), read()]);
    expect(results).toMatchObject([{ reason: { code } }, { reason: { code } }]);
    expect((await read()).first).toBe("a3");
  });

  it("is opened by a waiting reader if the first one lacks the permission for its own service", async () => {
    const { read } = open();
    const denied = () => Promise.reject(new GrpcError(STATUS.PERMISSION_DENIED, "denied"));
    const results = await Promise.allSettled([read(denied), read()]);
    expect(results).toMatchObject([{ reason: { code: "FORBIDDEN" } }, { value: { first: "a3" } }]);
  });

  it("is opened by a waiting reader if the first one is aborted, whatever the reason", async () => {
    const { read, settle } = open();
    const reason = await open()
      .read(() => Promise.reject(DOWN))
      .catch((error) => error);
    const abort = new AbortController();
    const results = Promise.allSettled([read(() => abort.abort(reason), abort.signal), read()]);
    await settle();
    expect(await results).toMatchObject([{ reason }, { value: { first: "a2" } }]);
  });

  it.each(["waits for it", "waits for a response on it"])(
    "is not affected by the abort of a reader that %s",
    async (state) => {
      const { read, settle, stillOpen } = open();
      const done = Promise.withResolvers<void>();
      const staying = read(() => done.promise);
      if (state !== "waits for it") done.resolve();
      const abort = new AbortController();
      const leaving = read(() => new Promise(() => {}), abort.signal);
      await settle();
      abort.abort(new Error("no longer wanted"));
      await expect(leaving).rejects.toThrow("no longer wanted");
      done.resolve();
      const { release } = await staying;
      expect(stillOpen()).toEqual(["a1"]);
      release();
      expect(stillOpen()).toEqual([]);
    },
  );
});

it("discoveries of several services share a connection and a login, unless their options differ", async () => {
  const etcd = await FakeEtcd.start();
  const common = { url: etcd.url, clock: new VirtualClock(), auth: { username: "shop", password: "sesame" } };
  const subscribed = async (options: EtcdDiscoveryOptions) => {
    const discovery = etcdDiscovery({ ...common, ...options });
    onTestFinished(() => discovery[Symbol.asyncDispose]());
    await discovery.subscribe()[Symbol.asyncIterator]().next();
    return discovery;
  };
  const orders = await subscribed({ service: "orders" });
  const stock = await subscribed({ service: "stock" });
  expect([etcd.connections, etcd.of(PATHS.authenticate).length]).toEqual([1, 1]);
  await subscribed({ service: "orders", auth: { username: "other", password: "sesame" } });
  expect(etcd.connections).toBe(2);

  await orders[Symbol.asyncDispose]();
  await stock.lookup();
  expect(etcd.of(PATHS.authenticate)).toHaveLength(2);
  await stock[Symbol.asyncDispose]();
  await vi.waitUntil(() => etcd.connections === 1, { interval: 1, timeout: 60_000 });
});
