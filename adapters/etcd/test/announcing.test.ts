import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { encodeMessage } from "../src/grpc/protobuf.js";
import { type EtcdDiscoveryOptions, etcdDiscovery } from "../src/index.js";
import { events, FakeEtcd, leaseAnswer, PATHS, pair } from "./support/fake-etcd.js";

const SELF = { host: "10.0.0.7", port: 7337, id: "node-1" };
const KEY = "rollcall/orders/node-1";
/** Time between renewals with the default TTL, less the jitter. */
const RENEWAL_MS = 4_750;

async function begin(more: Partial<EtcdDiscoveryOptions> = {}) {
  const etcd = await FakeEtcd.start();
  const clock = new VirtualClock();
  // Pings would be due before their answers could arrive.
  const options = { clock, random: () => 0.5, keepAliveMs: 86_400_000 };
  const discovery = etcdDiscovery({ service: "orders", url: etcd.url, ...options, ...more });
  const problems: string[] = [];
  const announce = (signal?: AbortSignal) =>
    discovery.announce(SELF, { report: ({ message }) => problems.push(message), ...(signal && { signal }) });
  onTestFinished(() => discovery[Symbol.asyncDispose]());
  return { etcd, clock, discovery, problems, announce };
}

/** An announcement whose key is watched. */
async function announced(more: Partial<EtcdDiscoveryOptions> = {}) {
  const begun = await begin(more);
  const announcement = await begun.announce();
  await expect.poll(() => begun.etcd.of(PATHS.watch)).toHaveLength(1);
  return { ...begun, announcement };
}

const leases = (etcd: FakeEtcd, path: string, field: number) => etcd.of(path).map(({ fields }) => fields.get(field));

describe("an announcement", () => {
  it("an announcement is a key with a lease, and ends with the lease", async () => {
    const { etcd, announcement } = await announced();
    const [lease] = leases(etcd, PATHS.grant, 2);
    expect(leases(etcd, PATHS.grant, 1)).toEqual([15]);
    const [put] = etcd.of(PATHS.put);
    expect(Buffer.from(put?.fields.get(1) as Uint8Array).toString()).toBe(KEY);
    expect(JSON.parse(Buffer.from(put?.fields.get(2) as Uint8Array).toString())).toEqual(SELF);
    expect(put?.fields.get(3)).toBe(lease);
    await announcement[Symbol.asyncDispose]();
    expect(leases(etcd, PATHS.revoke, 1)).toEqual([lease]);
    await expect.poll(() => etcd.connections).toBe(0);
  });

  it("an announcement renews its lease three times per TTL that the server has granted", async () => {
    const { etcd, clock, announce } = await begin();
    etcd.on(PATHS.grant, ({ fields }, reply) => {
      reply.message(leaseAnswer(Number(fields.get(2)), 60));
      reply.end();
    });
    await announce();
    for (let renewals = 1; renewals <= 2; renewals++) {
      await expect.poll(() => clock.nextInMs).toBe(19_000);
      await clock.advance(19_000);
      await expect.poll(() => etcd.of(PATHS.keepAlive)).toHaveLength(renewals);
    }
    expect(leases(etcd, PATHS.keepAlive, 1)).toEqual(Array(2).fill(leases(etcd, PATHS.grant, 2)[0]));
  });

  it.each(["invalid auth token", "revision of auth store is old", "user name is empty"])(
    "an announcement whose token has expired (%s) requests another and reports nothing",
    async (reason) => {
      const passwords = ["first", "second"];
      const auth = () => ({ username: "orders", password: passwords.shift() ?? "third" });
      const { etcd, clock, problems } = await announced({ auth });
      etcd.refuse(PATHS.keepAlive, 16, `etcdserver: ${reason}`, 1);
      await clock.advance(RENEWAL_MS);
      await expect.poll(() => etcd.of(PATHS.keepAlive)).toHaveLength(2);
      expect(etcd.of(PATHS.keepAlive).map(({ token }) => token)).toEqual(["token-1", "token-2"]);
      const given = etcd.of(PATHS.authenticate).map(({ fields }) => String(Buffer.from(fields.get(2) as Uint8Array)));
      expect(given).toEqual(["first", "second"]);
      await expect.poll(() => clock.nextInMs).toBe(RENEWAL_MS);
      await clock.advance(RENEWAL_MS);
      await expect.poll(() => etcd.of(PATHS.keepAlive)).toHaveLength(3);
      expect(problems).toEqual([]);
      expect(etcd.of(PATHS.put)).toHaveLength(1);
    },
  );

  it("an announcement reports an error if every new token is rejected, and does not retry at once", async () => {
    const { etcd, clock, problems } = await announced({ auth: { username: "orders", password: "first" } });
    etcd.refuse(PATHS.keepAlive, 16, "etcdserver: invalid auth token");
    await clock.advance(RENEWAL_MS);
    await expect.poll(() => problems).toEqual([expect.stringContaining("invalid auth token")]);
    expect(etcd.of(PATHS.authenticate)).toHaveLength(2);
  });

  it("an announcement renews its lease after a lost connection and writes the key again", async () => {
    const { etcd, clock, problems } = await announced();
    etcd.cut();
    await expect.poll(() => problems).toHaveLength(1);
    await clock.advance(1_000);
    await expect.poll(() => etcd.of(PATHS.put)).toHaveLength(2);
    expect(etcd.of(PATHS.grant)).toHaveLength(1);
    expect(new Set(leases(etcd, PATHS.put, 3)).size).toBe(1);
    await expect.poll(() => etcd.of(PATHS.keepAlive)).toHaveLength(1);
  });

  it("an announcement takes a new lease if the server has lost the old one", async () => {
    const { etcd, clock, problems } = await announced();
    etcd.refuse(PATHS.put, 5, "etcdserver: requested lease not found", 1);
    const forgotten = leases(etcd, PATHS.grant, 2)[0];
    etcd.on(PATHS.keepAlive, ({ fields }, reply) => {
      reply.message(leaseAnswer(Number(fields.get(1)), fields.get(1) === forgotten ? 0 : 15));
    });
    await clock.advance(RENEWAL_MS);
    await expect.poll(() => etcd.of(PATHS.put)).toHaveLength(3);
    const [first, again, second] = leases(etcd, PATHS.put, 3);
    expect(again).toBe(first);
    expect(leases(etcd, PATHS.grant, 2)).toEqual([first, second]);
    expect(problems[0]).toContain("has lost this instance");
  });

  it("an announcement writes its key again if another client deletes it", async () => {
    const { etcd, clock, problems } = await announced();
    etcd.streams.get(PATHS.watch)?.message(events([true, pair(KEY, "")]));
    await expect.poll(() => problems).toHaveLength(1);
    await clock.advance(250);
    await expect.poll(() => etcd.of(PATHS.put)).toHaveLength(2);
    expect(problems).toEqual([expect.stringContaining(KEY)]);
  });

  it("an announcement reconnects if a renewal has no answer", async () => {
    const { etcd, clock, problems } = await announced();
    etcd.on(PATHS.keepAlive, () => {});
    await clock.advance(RENEWAL_MS);
    await expect.poll(() => etcd.of(PATHS.keepAlive)).toHaveLength(1);
    await clock.advance(2_000);
    await expect.poll(() => problems).toEqual([expect.stringContaining("no response within 2000 ms")]);
    await expect.poll(() => etcd.connections).toBe(0);
  });

  it("a withdrawal uses a new connection if the old one is broken", async () => {
    const { etcd, announcement } = await announced();
    etcd.on(PATHS.revoke, ({ fields }, reply) => {
      if (etcd.of(PATHS.revoke).length === 1) return reply.stream.session?.destroy();
      reply.message(encodeMessage([1, encodeMessage([3, Number(fields.get(1)) > 0])]));
      reply.end();
    });
    await announcement[Symbol.asyncDispose]();
    expect(new Set(leases(etcd, PATHS.revoke, 1))).toEqual(new Set(leases(etcd, PATHS.grant, 2)));
    expect(etcd.of(PATHS.revoke)).toHaveLength(2);
  });

  it("a withdrawal succeeds if the lease has already ended", async () => {
    const { etcd, announcement } = await announced();
    etcd.refuse(PATHS.revoke, 5, "etcdserver: requested lease not found");
    await announcement[Symbol.asyncDispose]();
  });

  it("an announcement without permission leaves no lease behind", async () => {
    const { etcd, announce } = await begin();
    etcd.refuse(PATHS.put, 7, "etcdserver: permission denied");
    await expect(announce()).rejects.toMatchObject({
      code: "FORBIDDEN",
      message: expect.stringContaining("readwrite"),
    });
    expect(leases(etcd, PATHS.revoke, 1)).toEqual(leases(etcd, PATHS.grant, 2));
  });

  it("an announcement that is aborted during the put leaves nothing behind", async () => {
    const { etcd, clock, announce, discovery } = await begin();
    etcd.on(PATHS.put, () => {});
    const abort = new AbortController();
    const announcing = announce(abort.signal);
    announcing.catch(() => {});
    await expect.poll(() => etcd.of(PATHS.put)).toHaveLength(1);
    abort.abort(new Error("no longer wanted"));
    await expect(announcing).rejects.toThrow("no longer wanted");
    await clock.advance(2_000); // the put has no answer, and its lease is revoked after that
    await discovery[Symbol.asyncDispose]();
    expect(leases(etcd, PATHS.revoke, 1)).toEqual(leases(etcd, PATHS.grant, 2));
    await expect.poll(() => etcd.connections).toBe(0);
  });
});
