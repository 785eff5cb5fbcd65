import type { VersionedValues } from "@rollcall/core/lease";
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { type EtcdLeaseOptions, etcdLease } from "../src/index.js";
import { MemoryEtcd } from "./support/memory-etcd.js";

const FOLDER = "rollcall/orders.leases/";
const KEY = `${FOLDER}room%2F1`;
/** Nodes of all versions have to agree on this key. */
const LAST_TOKEN = `${FOLDER}tokens/b3`;
const HIGH_TOKEN = 2 ** 52;

function open(more: Partial<EtcdLeaseOptions> = {}) {
  const etcd = new MemoryEtcd();
  const clock = new VirtualClock(new Date("2030-01-01"));
  const node = () => {
    const lease = etcdLease({ service: "orders", client: etcd.client("a", "b"), clock, random: () => 0.99, ...more });
    onTestFinished(() => clock.settle(lease[Symbol.asyncDispose]()));
    return lease;
  };
  const acquire = (owner: string) => node().acquire("room/1", { owner, ignoresToken: true });
  return { acquire, clock, etcd, node };
}

describe("a lease", () => {
  it("belongs to one owner until it is released, and the next owner gets a higher token", async () => {
    const { acquire, clock, etcd } = open({ ttlMs: 20_000 });
    const held = await acquire("a");
    expect(await acquire("b")).toBeUndefined();
    await clock.advance(60_000);
    expect(held?.lost.aborted).toBe(false);
    expect(etcd.values).toEqual({ [KEY]: "a", [FOLDER]: "", [LAST_TOKEN]: String(held?.token) });
    expect([...etcd.leases]).toEqual([[etcd.keys.get(KEY)?.lease, 20]]);
    await held?.release();
    expect([etcd.keys.has(KEY), etcd.leases.size]).toEqual([false, 0]);
    expect((await acquire("b"))?.token).toBeGreaterThan(held?.token as number);
  });

  it("goes to its owner again at once, and the earlier holder loses it", async () => {
    const { acquire, clock } = open();
    const [earlier, later] = [await acquire("a"), await acquire("a")];
    expect(later?.token).toBe((earlier?.token as number) + 1);
    await clock.advance(6_000);
    expect([earlier?.lost.aborted, later?.lost.aborted]).toEqual([true, false]);
  });

  it("gets a token above one that another node records during the attempt", async () => {
    const { acquire, etcd } = open();
    etcd.before = ({ method }) => method === "grant" && etcd.put(LAST_TOKEN, String(HIGH_TOKEN));
    expect((await acquire("a"))?.token).toBe(HIGH_TOKEN + 1);
  });

  it("gets a token that is at least the number of acquisitions", async () => {
    const { acquire, etcd } = open();
    etcd.keys.set(FOLDER, { value: "", lease: "0", since: 1, version: HIGH_TOKEN });
    expect((await acquire("a"))?.token).toBe(HIGH_TOKEN + 1);
  });

  it.each<[string, boolean, (etcd: MemoryEtcd, lease: string) => unknown]>([
    ["its key was deleted", true, (etcd) => etcd.delete(KEY)],
    ["etcd has ended it", true, (etcd, lease) => etcd.revoke(lease)],
    ["a proxy has failed to renew it", false, (etcd, lease) => etcd.leases.set(lease, 14)],
  ])("is lost if %s (at the next renewal: %s)", async (_, isAtOnce, happen) => {
    const { acquire, clock, etcd } = open();
    const held = await acquire("a");
    happen(etcd, etcd.keys.get(KEY)?.lease as string);
    await clock.advance(6_000);
    expect(held?.lost.aborted).toBe(isAtOnce);
    await clock.advance(9_000);
    expect(held?.lost.aborted).toBe(true);
  });

  it("sends no write to a member that hangs, and stays with the member that responds", async () => {
    const { acquire, clock, etcd } = open();
    etcd.before = ({ host }) => host === "a" && new Promise(() => {});
    const held = await clock.settle(acquire("a"));
    await clock.advance(30_000);
    expect(held?.lost.aborted).toBe(false);
    expect(etcd.received.filter(({ host }) => host === "a")).toMatchObject([{ method: "range" }]);
  });

  it.each([
    [{ ttlMs: 8_000, timeoutMs: 2_000 }, 2_000],
    [{ ttlMs: 60_000, timeoutMs: 4_000 }, 8_000],
  ])("with %j gives up on silent members after %i ms", async (options, afterMs) => {
    const { acquire, clock, etcd } = open(options);
    etcd.before = () => new Promise(() => {});
    await expect(clock.settle(acquire("a"))).rejects.toMatchObject({ code: "TIMED_OUT" });
    expect(clock.now()).toBe(afterMs);
  });

  it("checks its permission without a write", async () => {
    const { etcd, node } = open();
    await node().check?.();
    expect(etcd.values).toEqual({});
    etcd.before = () => Promise.reject(new Error("7 PERMISSION_DENIED: no"));
    await expect(node().check?.()).rejects.toThrow(`ROLE readwrite --prefix ${FOLDER}`);
  });
});

describe("a value", () => {
  it("is replaced only by a writer that knows its present version", async () => {
    const values = open().node().values as VersionedValues;
    expect(await values.read("list")).toBeUndefined();
    const first = await values.replace("list", "", { version: undefined });
    expect(await values.read("list")).toEqual({ value: "", version: first });
    const second = await values.replace("list", "two words\nand a line", { version: first });
    for (const version of [undefined, first, "0", "z"])
      expect(await values.replace("list", "no", { version })).toBeUndefined();
    expect(await values.read("list")).toEqual({ value: "two words\nand a line", version: second });
  });

  it("counts as written if the response was lost and the next member finds the write", async () => {
    const { etcd, node } = open();
    const values = node().values as VersionedValues;
    etcd.before = ({ host, request }) => {
      if (host !== "a") return;
      etcd.put(`${FOLDER}list`, String(request.success[0].request_put.value));
      throw new Error("14 UNAVAILABLE: the connection was cut");
    };
    const version = await values.replace("list", "one", { version: undefined });
    expect(await values.read("list")).toEqual({ value: "one", version });
  });
});
