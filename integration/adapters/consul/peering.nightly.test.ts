import { randomUUID } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type ConsulDiscoveryOptions, consulDiscovery } from "@rollcall/consul";
import { merge } from "@rollcall/core";
import { expect, it, onTestFinished } from "vitest";
import { freePort } from "../../harness/ports.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { run } from "../../harness/servers/run.ts";
import { answers, ServerProcess } from "../../harness/servers/server-process.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { ConsulClient } from "./consul-client.ts";
import { consul } from "./program.ts";
import { RULES } from "./registry.ts";

const instance = (number: number) => ({ host: "10.77.0.1", port: 7000 + number, id: `node-${number}` });

/** A Consul cluster of one agent, with ACLs and the port that peers connect to. */
async function start(datacenter: string) {
  const [http, grpc_tls, server, serf_lan] = [await freePort(), await freePort(), await freePort(), await freePort()];
  const token = randomUUID();
  const config = {
    ...{ bind_addr: "127.0.0.1", datacenter, disable_update_check: true },
    ports: { http, grpc_tls, server, serf_lan, grpc: -1, dns: -1, serf_wan: -1 },
    acl: { enabled: true, default_policy: "deny", tokens: { initial_management: token, agent: token } },
  };
  const url = `http://127.0.0.1:${http}`;
  const client = new ConsulClient(url, { token });
  const agent = await ServerProcess.start("consul", async (folder) => {
    const file = join(folder, "config.json");
    await writeFile(file, JSON.stringify(config));
    return {
      command: [(consul as Program).path, "agent", "-dev", `-node=agent-${datacenter}`, `-config-file=${file}`],
      ready: (_child, signal) =>
        answers(async () => {
          const found = (await client.ask("GET", "health/service/consul?passing")) as unknown[];
          if (found.length === 0) throw new Error("The agent is not ready");
        }, signal),
    };
  });
  onTestFinished(() => agent[Symbol.asyncDispose]());
  const command = (...args: string[]) =>
    run([(consul as Program).path, "peering", ...args, `-http-addr=${url}`, `-token=${token}`]);
  return { url, client, command };
}

it.skipIf(!consul)("nodes list those of a peered cluster, with the rules for their own", async () => {
  const [east, west] = [await start("east"), await start("west")];
  const invitation = (await east.command("generate-token", "-name=west")).trim();
  await west.command("establish", "-name=east", `-peering-token=${invitation}`);
  const Services = [{ Name: "orders", Consumers: [{ Peer: "west" }] }];
  await east.client.ask("PUT", "config", { Kind: "exported-services", Name: "default", Services });
  const [there, here] = [randomUUID(), randomUUID()];
  await east.client.createToken(there, RULES);
  await west.client.createToken(here, RULES);
  const discover = (more: Partial<ConsulDiscoveryOptions>) =>
    consulDiscovery({ service: "orders", timeoutMs: IN_TIME_MS, ...more });

  await using theirs = discover({ url: east.url, token: there });
  await using ours = discover({ url: west.url, token: here });
  await using imported = discover({ url: west.url, token: here, peer: "east" });
  expect(await imported.lookup()).toEqual([]);
  const announcement = await theirs.announce(instance(1));
  await using both = merge(ours, imported);
  const own = await both.announce(instance(2));
  await expect.poll(() => imported.lookup()).toEqual([instance(1)]);
  expect(await ours.lookup()).toEqual([instance(2)]);

  // Consul exports one merged check, so the readiness check cannot be told from a failure.
  await announcement.setReady?.(false);
  await expect.poll(() => imported.lookup()).toEqual([]);
  await announcement.setReady?.(true);
  await expect.poll(() => imported.lookup()).toHaveLength(1);

  const listings = both.subscribe()[Symbol.asyncIterator]();
  const listed = async () => (await listings.next()).value?.map(({ id }: { id?: string }) => id).sort();
  while (`${await listed()}` !== "node-1,node-2");
  await announcement[Symbol.asyncDispose]();
  while (`${await listed()}` !== "node-2");
  await own[Symbol.asyncDispose]();
  while (`${await listed()}` !== "");
  await listings.return?.();

  // Only a token that may read peerings shows that there is no such peer.
  const reading = randomUUID();
  await west.client.createToken(reading, `${RULES} peering = "read"`);
  await using unknown = discover({ url: west.url, token: reading, peer: "north" });
  const message = expect.stringContaining("option peer");
  await expect(unknown.lookup()).rejects.toMatchObject({ code: "MISCONFIGURED", message });
});
