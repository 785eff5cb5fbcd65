import { randomUUID } from "node:crypto";
import { type ConsulClient as Client, consulLease } from "@rollcall/consul";
import Consul from "consul";
import { describe, expect, it } from "vitest";
import type { Cleanup } from "../../harness/cleanup.ts";
import { type ConsulOptions, ConsulServer } from "../../harness/servers/consul.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { until } from "../../harness/until.ts";
import { ConsulClient } from "./consul-client.ts";
import { consul } from "./program.ts";

const FOLDER = "rollcall/orders.leases/";
const KEY_RULE = `key_prefix "${FOLDER}" { policy = "write" }`;
const SESSION_RULE = 'session_prefix "" { policy = "write" }';

async function start(onEnd: Cleanup, options: ConsulOptions = {}) {
  const server = await ConsulServer.start(consul as Program, options);
  onEnd(() => server[Symbol.asyncDispose]());
  const { managementToken: token } = options;
  const client = new ConsulClient(server.url, token === undefined ? {} : { token });
  const open = (more: { readonly token?: string } = {}) => {
    const lease = consulLease({ service: "orders", url: server.url, ttlMs: 10_000, ...more });
    onEnd(() => lease[Symbol.asyncDispose]());
    return lease;
  };
  return { server, client, open };
}

describe.skipIf(!consul)("a lease in Consul", { concurrent: true }, () => {
  it("is not given away before its holder has stopped, if Consul ends the session early", async ({
    onTestFinished,
  }) => {
    const { client, open } = await start(onTestFinished);
    const [a, b] = [open(), open()];
    const held = await a.acquire("billing", { owner: "a" });
    const lost = new Promise<number>((resolve) => {
      held?.lost.addEventListener("abort", () => resolve(performance.now()));
    });
    const sessions = (await client.ask("GET", "session/list")) as readonly { readonly ID: string }[];
    for (const { ID } of sessions) await client.ask("PUT", `session/destroy/${ID}`);
    const attempt = async () => (await b.acquire("billing", { owner: "b" })) !== undefined;
    expect(await attempt()).toBe(false);
    await until(attempt, "the other owner has the key");
    expect(await lost).toBeLessThan(performance.now());
    expect(held?.lost.reason).toMatchObject({ code: "LEASE_LOST" });
  });

  it.each([
    ["the keys", SESSION_RULE, KEY_RULE],
    ["sessions", KEY_RULE, SESSION_RULE],
  ])("fails without the permission for %s, and says what the token needs", async (_, rules, missing) => {
    const managementToken = randomUUID();
    const ends: (() => unknown)[] = [];
    try {
      const { client, open } = await start((end) => ends.push(end), { managementToken });
      const token = randomUUID();
      await client.createToken(token, rules);
      const lease = open({ token });
      const refusal = { code: "FORBIDDEN", message: expect.stringContaining(missing) };
      await expect(lease.check?.()).rejects.toMatchObject(refusal);
      await expect(lease.acquire("billing", { owner: "a" })).rejects.toMatchObject(refusal);
    } finally {
      for (const end of ends.reverse()) await end();
    }
  });

  it("has its session on a node without an agent, or on the agent's if the token may not register one", async ({
    onTestFinished,
  }) => {
    const { client, open } = await start(onTestFinished, { managementToken: randomUUID() });
    const nodes: unknown[] = [];
    for (const more of ["", 'node "orders:rollcall-leases" { policy = "write" }']) {
      const token = randomUUID();
      await client.createToken(token, `${KEY_RULE} ${SESSION_RULE} ${more}`);
      await using _ = await open({ token }).acquire("billing", { owner: "a" });
      nodes.push(await client.ask("GET", "session/list"));
    }
    expect(nodes).toMatchObject([[{ Node: "agent-1" }], [{ Node: "orders:rollcall-leases" }]]);
  });

  it("does not take a value that its token may not read for a missing one", async ({ onTestFinished }) => {
    const { client, open } = await start(onTestFinished, { managementToken: randomUUID() });
    const [writer, other] = [randomUUID(), randomUUID()];
    await client.createToken(writer, KEY_RULE);
    await client.createToken(other, SESSION_RULE);
    await open({ token: writer }).values?.replace("record", "hidden", { version: undefined });
    await expect(open({ token: other }).values?.read("record")).rejects.toMatchObject({ code: "FORBIDDEN" });
  });

  it("works with a client of the program", async ({ onTestFinished }) => {
    const { server, client } = await start(onTestFinished);
    const given = new Consul({ host: "127.0.0.1", port: server.port }) as unknown as Client;
    await using lease = consulLease({ service: "orders", client: given });
    await lease.check?.();
    const held = await lease.acquire("billing", { owner: "a" });
    expect(held?.token).toBeGreaterThan(0);
    const [entry] = (await client.ask("GET", `kv/${FOLDER}billing`)) as readonly [{ readonly Value: string }];
    expect(Buffer.from(entry.Value, "base64").toString()).toBe("a");
  });
});
