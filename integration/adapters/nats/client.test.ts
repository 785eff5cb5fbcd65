import * as current from "@nats-io/transport-node";
import type { DiscoveryError } from "@rollcall/core";
import { natsDiscovery } from "@rollcall/nats";
import * as legacy from "nats-2";
import { describe, expect, it, onTestFinished } from "vitest";
import { NatsServer } from "../../harness/servers/nats.ts";
import { slowClock } from "../../harness/slow-clock.ts";
import { newNats } from "./versions.ts";

const { program } = newNats;
const SELF = { host: "10.0.0.7", port: 7337, id: "node-1" };

const USER = { user: "u", pass: "p" };
const users = (permissions = "{}", password = USER.pass) =>
  `authorization { users: [{ user: u, password: ${password}, permissions: ${permissions} }] }`;

// The adapter relies on these sources of `nats` 2.29.3, in lib/nats-base-client: `toError` and `processError` in
// protocol.js make the statuses of errors, and `connect` in nats.js does not end the statuses of a closed connection.
const CLIENTS = [
  { name: "@nats-io/transport-node", connect: current.connect },
  { name: "nats 2", connect: legacy.connect },
];

async function settingWith(connect: (typeof CLIENTS)[number]["connect"], configuration = "", options = {}) {
  if (!program) throw new Error("skipped");
  const server = await NatsServer.start(program, configuration);
  onTestFinished(() => server[Symbol.asyncDispose]());
  const client = await connect({ servers: `127.0.0.1:${server.port}`, ...options, reconnectTimeWait: 50 });
  onTestFinished(() => client.close());
  const short = { gatherMs: 50, settleMs: 10, timeoutMs: 2500, clock: slowClock };
  const discovery = natsDiscovery({ service: "orders", client, ...short });
  onTestFinished(() => discovery[Symbol.asyncDispose]());
  return { server, client, discovery };
}

describe.skipIf(program === undefined).each(CLIENTS)("a connection of $name in the option client", ({ connect }) => {
  const setting = (configuration?: string, options?: object) => settingWith(connect, configuration, options);

  it("is used for all operations, and stays open without our subscriptions", async () => {
    const { client, discovery } = await setting();
    const heard: string[] = [];
    client.subscribe("theirs", { callback: (_, message) => void heard.push(message.string()) });
    const announcement = await discovery.announce(SELF);
    expect(await discovery.lookup()).toEqual([SELF]);
    for await (const listing of discovery.subscribe()) {
      expect(listing).toEqual([SELF]);
      break;
    }
    await announcement[Symbol.asyncDispose]();
    expect(await discovery.lookup()).toEqual([]);
    await discovery[Symbol.asyncDispose]();
    expect(client.isClosed()).toBe(false);
    client.publish("theirs", "still here");
    await client.flush();
    expect(heard).toEqual(["still here"]);
    // Our subscriptions have ended, so messages for them are no longer delivered.
    const { inMsgs } = client.stats();
    client.publish("rollcall.orders.alive", "{}");
    client.publish("rollcall.orders.who", "{}");
    await client.flush();
    expect(client.stats().inMsgs).toBe(inMsgs);
  });

  it("ends the subscription when it breaks, and serves the next one after it has reconnected", async () => {
    const { server, discovery } = await setting();
    const problems: DiscoveryError[] = [];
    await discovery.announce(SELF, { report: (problem) => problems.push(problem) });
    const session = discovery.subscribe()[Symbol.asyncIterator]();
    expect((await session.next()).value).toEqual([SELF]);
    await server.process.kill();
    await expect(session.next()).rejects.toMatchObject({ code: "UNAVAILABLE" });
    await expect(discovery.lookup()).rejects.toMatchObject({ code: expect.stringMatching(/UNAVAILABLE|TIMED_OUT/) });
    await server.process.start();
    const look = () => discovery.lookup().catch(({ code }: DiscoveryError) => code);
    await expect.poll(look).toEqual([SELF]);
    expect(problems[0]?.code).toBe("UNAVAILABLE");
  });

  it("causes an error that is not retryable if it is closed", async () => {
    const { client, discovery } = await setting();
    const session = discovery.subscribe()[Symbol.asyncIterator]();
    await session.next();
    await client.close();
    // Without a cause, because the subscription does not wait until its next request fails.
    const error: DiscoveryError = await session.next().catch((thrown) => thrown);
    expect([error.code, error.cause]).toEqual(["UNAVAILABLE", undefined]);
    await expect(discovery.lookup()).rejects.toMatchObject({
      ...{ code: "UNAVAILABLE", retryable: false, message: expect.stringContaining("option client") },
    });
  });

  it.each([
    { permission: "publish", may: "publish to" },
    { permission: "subscribe", may: "subscribe to" },
  ])("causes FORBIDDEN without the permission to $permission", async ({ permission, may }) => {
    const { discovery } = await setting(users(`{ ${permission}: { deny: ">" } }`), USER);
    const forbidden = { code: "FORBIDDEN", message: expect.stringContaining(`may not ${may} "rollcall.orders.`) };
    await expect(discovery.announce(SELF)).rejects.toMatchObject(forbidden);
    await expect(discovery.lookup()).rejects.toMatchObject(forbidden);
    await expect(discovery.subscribe()[Symbol.asyncIterator]().next()).rejects.toMatchObject(forbidden);
  });

  it("causes UNAVAILABLE if it exceeds the server's limit of subscriptions", async () => {
    const { client, discovery } = await setting("max_subscriptions: 1");
    client.subscribe("theirs", { callback: () => {} });
    const refused = { code: "UNAVAILABLE", message: expect.stringMatching(/exceeded.*raise this limit/) };
    await expect(discovery.announce(SELF)).rejects.toMatchObject(refused);
    await expect(discovery.lookup()).rejects.toMatchObject(refused);
  });

  it.each([true, false])("causes UNAUTHENTICATED if its password is revoked, with reconnect: %s", async (reconnect) => {
    const { server, discovery } = await setting(users(), { ...USER, reconnect });
    const session = discovery.subscribe()[Symbol.asyncIterator]();
    await session.next();
    await server.configure(users("{}", "another"));
    await expect(session.next()).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
  });

  it("keeps an announcement when a query has no reply subject", async () => {
    const { client, discovery } = await setting();
    const problems: DiscoveryError[] = [];
    await discovery.announce(SELF, { report: (problem) => problems.push(problem) });
    client.publish("rollcall.orders.who", '{"v":1}');
    await client.flush();
    expect(await discovery.lookup()).toEqual([SELF]);
    expect(problems).toEqual([]);
  });

  it("may have no permission for other subjects", async () => {
    const allowed = '{ publish: "rollcall.>", subscribe: "rollcall.>" }';
    const { client, discovery } = await setting(users(allowed), USER);
    const session = discovery.subscribe()[Symbol.asyncIterator]();
    await session.next();
    client.publish("theirs", "no");
    client.subscribe("theirs", { callback: () => {} });
    await client.flush();
    await discovery.announce(SELF);
    expect((await session.next()).value).toEqual([SELF]);
  });
});
