import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { inspect } from "node:util";
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { encodeMessage } from "../src/grpc/protobuf.js";
import { type EtcdDiscoveryOptions, etcdDiscovery } from "../src/index.js";
import { events, FakeEtcd, PATHS, pair, rangeAnswer } from "./support/fake-etcd.js";

const value = (port: number) => JSON.stringify({ host: "10.0.0.7", port });
const key = (id: string) => `rollcall/orders/${id}`;

async function begin(options: Partial<EtcdDiscoveryOptions> = {}) {
  const etcd = await FakeEtcd.start();
  const clock = new VirtualClock();
  // Pings would be due before their answers could arrive.
  const discovery = etcdDiscovery({ service: "orders", url: etcd.url, clock, keepAliveMs: 86_400_000, ...options });
  onTestFinished(() => discovery[Symbol.asyncDispose]());
  return { etcd, clock, discovery };
}

/** A session that has delivered its first listing and whose watch has begun. */
async function subscribed() {
  const { etcd, clock, discovery } = await begin();
  const listings = discovery.subscribe()[Symbol.asyncIterator]();
  await listings.next();
  await expect.poll(() => etcd.of(PATHS.watch)).toHaveLength(1);
  const watch = etcd.streams.get(PATHS.watch);
  if (watch === undefined) throw new Error("there is no watch");
  return { etcd, clock, listings, watch };
}

describe("sessions", () => {
  it("a session watches from the revision after its first read", async () => {
    const { etcd, discovery } = await begin();
    etcd.on(PATHS.range, (_, reply) => {
      reply.message(rangeAnswer(pair(key("a"), value(1)), pair(key("b"), value(2))));
      reply.end();
    });
    const listings = discovery.subscribe()[Symbol.asyncIterator]();
    expect((await listings.next()).value).toHaveLength(2);
    await expect.poll(() => etcd.of(PATHS.watch)).toHaveLength(1);
    const request = etcd.of(PATHS.watch)[0]?.fields.get(1);
    expect(Buffer.from(request as Uint8Array)).toEqual(
      encodeMessage([1, "rollcall/orders/"], [2, "rollcall/orders0"], [3, 8]),
    );

    const watch = etcd.streams.get(PATHS.watch);
    watch?.message(events([true, pair(key("a"), "")], [false, pair(key("c"), value(3))]));
    expect((await listings.next()).value).toEqual([2, 3].map((port) => ({ host: "10.0.0.7", port })));
  });

  it("parse reads the keys of a lookup, of the first listing and of each change", async () => {
    const { etcd, discovery } = await begin({ parse: (ports) => ports.split(" ").map((port) => `a:${port}`) });
    etcd.on(PATHS.range, (_, reply) => {
      reply.message(rangeAnswer(pair(key("a"), "1 2")));
      reply.end();
    });
    expect(await discovery.lookup()).toHaveLength(2);
    const listings = discovery.subscribe()[Symbol.asyncIterator]();
    expect((await listings.next()).value).toHaveLength(2);
    await expect.poll(() => etcd.of(PATHS.watch)).toHaveLength(1);
    etcd.streams.get(PATHS.watch)?.message(events([false, pair(key("a"), "3")]));
    expect((await listings.next()).value).toEqual([{ host: "a", port: 3 }]);
  });

  it("the key that marks a withdrawal is not listed as an instance", async () => {
    const { etcd, discovery } = await begin();
    etcd.on(PATHS.range, (_, reply) => {
      reply.message(rangeAnswer(pair(key("a"), value(1)), pair(key("b#withdrawn"), value(2))));
      reply.end();
    });
    const listing = [{ host: "10.0.0.7", port: 1 }];
    expect(await discovery.lookup()).toEqual(listing);
    expect((await discovery.subscribe()[Symbol.asyncIterator]().next()).value).toEqual(listing);
  });

  it("of two records for one address, the one that was written last is listed", async () => {
    const { etcd, discovery } = await begin();
    const record = (id: string, since: number) =>
      pair(key(id), JSON.stringify({ host: "10.0.0.7", port: 1, id }), since);
    etcd.on(PATHS.range, (_, reply) => {
      reply.message(rangeAnswer(record("a", 5), record("b", 6), record("c", 4)));
      reply.end();
    });
    expect(await discovery.lookup()).toMatchObject([{ id: "b" }]);
    const listings = discovery.subscribe()[Symbol.asyncIterator]();
    expect((await listings.next()).value).toMatchObject([{ id: "b" }]);
    await expect.poll(() => etcd.of(PATHS.watch)).toHaveLength(1);
    etcd.streams.get(PATHS.watch)?.message(events([false, record("c", 9)]));
    expect((await listings.next()).value).toMatchObject([{ id: "c" }]);
  });

  it.each([
    ["the server goes away", ({ etcd }) => etcd.goAway("too_many_pings"), "UNAVAILABLE", "too_many_pings"],
    ["the connection is cut", ({ etcd }) => etcd.cut(), "UNAVAILABLE", "127.0.0.1"],
    ["the member has no leader", ({ watch }) => watch.end(14, "etcdserver: no leader"), "UNAVAILABLE", "no leader"],
    ["the stream ends without a reason", ({ watch }) => watch.end(), "UNAVAILABLE", "ended the stream"],
    [
      "the history was compacted",
      ({ watch }) => watch.message(encodeMessage([4, true], [5, 99])),
      "UNAVAILABLE",
      "before revision 99",
    ],
    [
      "the permission was revoked",
      ({ watch }) =>
        watch.message(
          encodeMessage(
            [3, true],
            [4, true],
            [6, "rpc error: code = PermissionDenied desc = etcdserver: permission denied"],
          ),
        ),
      "FORBIDDEN",
      "etcdctl role grant-permission ROLE read --prefix rollcall/orders/",
    ],
    [
      "a response is invalid",
      ({ watch }) => watch.message(Buffer.of(0x08)),
      "INVALID_RESPONSE",
      "not that of an etcd server",
    ],
  ] as const satisfies readonly (readonly [
    string,
    (s: Awaited<ReturnType<typeof subscribed>>) => void,
    string,
    string,
  ])[])("a session ends if %s", async (_, happen, code, message) => {
    const session = await subscribed();
    happen(session);
    await expect(session.listings.next()).rejects.toMatchObject({ code, message: expect.stringContaining(message) });
    await expect.poll(() => session.etcd.connections).toBe(0);
    expect(session.clock.pending).toBe(0);
  });

  it("a session checks its watch once a minute and ends if a change was not delivered", async () => {
    const { etcd, clock, listings, watch } = await subscribed();
    const next = listings.next();
    next.catch(() => {});
    // Timers for the next ping and the next check; no answer is pending.
    const AT_REST = 2;
    // A check in flight has as many timers, with its timeout.
    const rests = () => expect.poll(() => [clock.pending, clock.nextInMs]).toEqual([AT_REST, 60_000]);
    for (const count of [2, 3]) {
      await rests();
      await clock.advance(60_000);
      await expect.poll(() => etcd.of(PATHS.range)).toHaveLength(count);
    }
    // The query is small, however many keys there are: the latest key without its value, and the count.
    expect(Object.fromEntries(etcd.of(PATHS.range)[2]?.fields ?? [])).toMatchObject({ 3: 1, 5: 2, 6: 3, 8: 1 });
    await rests();

    const there = pair(key("a"), value(1), 8);
    etcd.on(PATHS.range, (_, reply) => {
      reply.message(rangeAnswer(there));
      reply.end();
    });
    const look = async () => {
      await clock.advance(60_000);
      await expect.poll(() => clock.pending).toBe(AT_REST + 1);
    };
    // The missing event may still arrive.
    await look();
    watch.message(events([false, there]));
    expect((await next).value).toHaveLength(1);
    await rests();

    const last = listings.next();
    last.catch(() => {});
    etcd.on(PATHS.range, (_, reply) => {
      reply.message(rangeAnswer());
      reply.end();
    });
    await look();
    await clock.advance(10_000);
    await expect(last).rejects.toMatchObject({
      code: "TIMED_OUT",
      message: expect.stringContaining("did not report a change"),
    });
  });

  it("a session continues if a check times out while pings are answered", async () => {
    const { etcd, clock, listings, watch } = await subscribed();
    etcd.on(PATHS.range, () => {});
    for (const count of [2, 3]) {
      await clock.advance(60_000);
      await expect.poll(() => etcd.of(PATHS.range)).toHaveLength(count);
      await clock.advance(2_000);
      await expect.poll(() => clock.pending).toBe(2);
    }
    watch.message(events([false, pair(key("a"), value(1), 8)]));
    expect((await listings.next()).value).toHaveLength(1);
  });

  it("a session ends if its watch does not begin", async () => {
    const { etcd, clock, discovery } = await begin();
    etcd.on(PATHS.watch, () => {});
    const listings = discovery.subscribe()[Symbol.asyncIterator]();
    await listings.next();
    await expect.poll(() => etcd.of(PATHS.watch)).toHaveLength(1);
    const next = listings.next();
    next.catch(() => {});
    await clock.advance(2_000);
    await expect(next).rejects.toMatchObject({ code: "TIMED_OUT" });
  });
});

describe("servers", () => {
  it("a session uses the next server if one is unreachable", async () => {
    const { etcd } = await begin();
    const urls = ["http://127.0.0.1:1", etcd.url];
    for (const first of [0, 0.999]) {
      const discovery = etcdDiscovery({ service: "orders", url: urls, random: () => first });
      expect(await discovery.lookup()).toEqual([]);
    }
  });

  it("an error names all servers if none is reachable", async () => {
    const urls = ["http://127.0.0.1:1", "http://127.0.0.1:2"];
    const lookup = etcdDiscovery({ service: "orders", url: urls }).lookup();
    await expect(lookup).rejects.toMatchObject({
      code: "UNAVAILABLE",
      message: expect.stringMatching(/127.0.0.1:1 .*127.0.0.1:2 |127.0.0.1:2 .*127.0.0.1:1 /),
    });
  });

  it("a missing permission is thrown after each server was asked once", async () => {
    const { etcd: one } = await begin();
    const { etcd: other } = await begin();
    for (const etcd of [one, other]) etcd.refuse(PATHS.range, 7, "etcdserver: permission denied");
    const discovery = etcdDiscovery({ service: "orders", url: [one.url, other.url] });
    await expect(discovery.lookup()).rejects.toMatchObject({ code: "FORBIDDEN", retryable: false });
    expect([one.asked.length, other.asked.length]).toEqual([1, 1]);
  });

  it("an invalid key is reported with the option, without a request", async () => {
    const tls = { cert: "none", key: "none" };
    const lookup = etcdDiscovery({ service: "orders", url: "https://127.0.0.1:1", tls }).lookup();
    await expect(lookup).rejects.toMatchObject({
      code: "MISCONFIGURED",
      message: expect.stringContaining("option tls"),
    });
  });

  it("a server with HTTP/1 is reported as the wrong server", async () => {
    const server = createServer((_, response) => response.end("<html>")).listen(0, "127.0.0.1");
    await once(server, "listening");
    onTestFinished(() => void server.close());
    const { port } = server.address() as AddressInfo;
    const lookup = etcdDiscovery({ service: "orders", url: `http://127.0.0.1:${port}` }).lookup();
    await expect(lookup).rejects.toMatchObject({
      code: "UNAVAILABLE",
      message: expect.stringContaining("http or https"),
    });
  });

  it("a server that answers with an HTTP error is reported as the wrong server", async () => {
    const { etcd, discovery } = await begin();
    etcd.on(PATHS.range, (_, { stream }) => {
      stream.respond({ ":status": 502, "content-type": "text/html" });
      stream.end("<html>Bad Gateway</html>");
    });
    await expect(discovery.lookup()).rejects.toMatchObject({
      code: "UNAVAILABLE",
      message: expect.stringContaining("HTTP status 502"),
    });
  });

  it("an answer may arrive in any number of pieces", async () => {
    const { etcd, discovery } = await begin();
    etcd.on(PATHS.range, (_, reply) => {
      const many = Array.from({ length: 500 }, (_, index) => pair(key(`n${index}`), value(1000 + index)));
      reply.message(rangeAnswer(...many));
      reply.end();
    });
    expect(await discovery.lookup()).toHaveLength(500);
  });
});

describe("users", () => {
  const auth = { username: "orders", password: "open-sesame" };

  it("a user is authenticated once, and every call has the token", async () => {
    const { etcd, discovery } = await begin({ auth });
    const listings = discovery.subscribe()[Symbol.asyncIterator]();
    await listings.next();
    await expect.poll(() => etcd.of(PATHS.watch)).toHaveLength(1);
    expect(etcd.asked.map(({ token }) => token)).toEqual([undefined, "token-1", "token-1"]);
  });

  it("a call requests a new token once if its token has expired", async () => {
    const { etcd, discovery } = await begin({ auth });
    etcd.refuse(PATHS.range, 16, "etcdserver: invalid auth token", 1);
    expect(await discovery.lookup()).toEqual([]);
    expect(etcd.of(PATHS.range).map(({ token }) => token)).toEqual(["token-1", "token-2"]);
    etcd.refuse(PATHS.range, 16, "etcdserver: invalid auth token");
    await expect(discovery.lookup()).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
    expect(etcd.of(PATHS.range)).toHaveLength(4);
  });

  it("a watch that begins with an expired token requests another", async () => {
    const { etcd, discovery } = await begin({ auth });
    const canceled = encodeMessage([3, true], [4, true], [6, "etcdserver: revision of auth store is old"]);
    let times = 1;
    const usual = encodeMessage([1, encodeMessage([3, 7])], [3, true]);
    etcd.on(PATHS.watch, (_, reply) => reply.message(times-- > 0 ? canceled : usual));
    const listings = discovery.subscribe()[Symbol.asyncIterator]();
    await listings.next();
    await expect.poll(() => etcd.of(PATHS.watch).map(({ token }) => token)).toEqual(["token-1", "token-2"]);
    etcd.streams.get(PATHS.watch)?.message(events([false, pair(key("a"), value(1), 8)]));
    expect((await listings.next()).value).toHaveLength(1);
  });

  it("a server without authentication accepts a user, whose calls then have no token", async () => {
    const { etcd, discovery } = await begin({ auth });
    etcd.refuse(PATHS.authenticate, 9, "etcdserver: authentication is not enabled");
    expect(await discovery.lookup()).toEqual([]);
    expect(etcd.of(PATHS.range).map(({ token }) => token)).toEqual([undefined]);
  });

  it.each([
    ["each new token is refused, too", false, false, 2],
    ["the new login is refused", false, true, 1],
    ["it has already responded", true, false, 1],
  ])("a watch with an expired token ends if %s", async (_, hasResponded, refusesLogin, watches) => {
    const { etcd, discovery } = await begin({ auth });
    etcd.on(PATHS.watch, (_, reply) => {
      if (refusesLogin) etcd.refuse(PATHS.authenticate, 3, "etcdserver: authentication failed");
      if (hasResponded) reply.message(events());
      reply.end(16, "etcdserver: invalid auth token");
    });
    const message = expect.stringContaining("password of orders");
    await expect(Array.fromAsync(discovery.subscribe())).rejects.toMatchObject({ code: "UNAUTHENTICATED", message });
    expect(etcd.of(PATHS.watch).map(({ demandsLeader }) => demandsLeader)).toEqual(Array(watches).fill(true));
  });

  it("the function for the user is called for each session", async () => {
    const passwords = ["first", "second"];
    const { etcd, discovery } = await begin({
      auth: async () => ({ username: "orders", password: passwords.shift() ?? "" }),
    });
    for (let session = 1; session <= 2; session++) await discovery.lookup();
    const given = etcd.of(PATHS.authenticate).map(({ fields }) => Buffer.from(fields.get(2) as Uint8Array).toString());
    expect(given).toEqual(["first", "second"]);
    await expect(discovery.lookup()).rejects.toMatchObject({
      code: "MISCONFIGURED",
      message: expect.stringContaining("auth"),
    });
  });

  it("the error for a rejected user has the name and not the password", async () => {
    const { etcd, discovery } = await begin({ auth });
    etcd.refuse(PATHS.authenticate, 3, "etcdserver: authentication failed, invalid user ID or password");
    const error = await discovery.lookup().catch((thrown: Error) => thrown);
    expect(error).toMatchObject({ code: "UNAUTHENTICATED", message: expect.stringContaining("orders") });
    expect(JSON.stringify(error) + String((error as Error).stack)).not.toContain(auth.password);
  });

  it.each<[string, () => unknown]>([
    ["a line break", () => "open-sesame\n"],
    ["a line break of Windows and a byte order mark", () => "\uFEFFopen-sesame\r\n"],
    ["the bytes of a file", () => Buffer.from("open-sesame\n")],
  ])("a password with %s is sent without that", async (_, password) => {
    for (const isFunction of [true, false]) {
      const user = () => ({ username: "orders\n", password: password() as string });
      const { etcd, discovery } = await begin({ auth: isFunction ? user : user() });
      await discovery.lookup();
      const { fields } = etcd.of(PATHS.authenticate)[0] ?? {};
      expect([1, 2].map((field) => String(Buffer.from(fields?.get(field) as Uint8Array)))).toEqual([
        ...["orders", "open-sesame"],
      ]);
    }
  });

  it.each(["auth", "tls"])(
    "an error of the function in the option %s names the option and has no secret",
    async (option) => {
      const failing = () => readFile("open-sesame");
      const discovery = etcdDiscovery({ service: "orders", url: "https://127.0.0.1:1", [option]: failing });
      const error: unknown = await discovery.lookup().catch((thrown) => thrown);
      expect(error).toMatchObject({ code: "MISCONFIGURED", retryable: true, message: expect.stringMatching(option) });
      expect(inspect(error, { depth: 9, showHidden: true })).not.toContain("sesame");
    },
  );
});
