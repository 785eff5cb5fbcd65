import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { faultProxy } from "@rollcall/conformance";
import { consulLease } from "@rollcall/consul";
import { describe, it } from "vitest";
import type { Cleanup } from "../../harness/cleanup.ts";
import { freePort } from "../../harness/ports.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { answers, ServerProcess } from "../../harness/servers/server-process.ts";
import { ConsulClient } from "./consul-client.ts";
import { consul } from "./program.ts";

/** Starts three servers, which leave the cluster when they are stopped. Resolves with the leader first. */
async function startServers(onEnd: Cleanup) {
  const serfs = [await freePort(), await freePort(), await freePort()];
  const servers = await Promise.all(
    serfs.map(async (serf_lan, index) => {
      const ports = { http: await freePort(), server: await freePort(), serf_lan };
      const client = new ConsulClient(`http://127.0.0.1:${ports.http}`);
      const nodes = async () => ((await client.ask("GET", "catalog/service/consul")) as unknown[]).length;
      const process = await ServerProcess.start("consul", async (folder) => {
        const config = {
          ...{ server: true, bootstrap_expect: 3, node_name: `server-${index}`, data_dir: join(folder, "data") },
          ...{ bind_addr: "127.0.0.1", disable_update_check: true, leave_on_terminate: true, retry_interval: "200ms" },
          retry_join: serfs.map((port) => `127.0.0.1:${port}`),
          ports: { ...ports, dns: -1, grpc: -1, grpc_tls: -1, serf_wan: -1 },
          performance: { raft_multiplier: 2, leave_drain_time: "100ms" },
        };
        await writeFile(join(folder, "config.json"), JSON.stringify(config));
        const isComplete = async () => (await nodes()) === 3 || Promise.reject(new Error("A server is missing"));
        return {
          command: [(consul as Program).path, "agent", `-config-file=${join(folder, "config.json")}`],
          ready: (_, signal) => answers(isComplete, signal),
        };
      });
      onEnd(() => process.kill().then(() => process[Symbol.asyncDispose]()));
      const isLeader = String(await client.ask("GET", "status/leader")).endsWith(`:${ports.server}`);
      return { port: ports.http, process, client, nodes, isLeader };
    }),
  );
  type Server = (typeof servers)[number];
  return servers.sort((a, b) => Number(b.isLeader) - Number(a.isLeader)) as [Server, Server, Server];
}

describe.skipIf(!consul)("a lease in Consul without a local agent", { concurrent: true }, () => {
  // A session ends when its node is deregistered: https://developer.hashicorp.com/consul/docs/automate/session. The
  // leader deregisters a server that has left, and autopilot makes one that has failed leave.
  it.for([
    ["the leader", 0],
    ["a follower", 1],
  ] as const)("is kept when %s stops, through which it was acquired", async ([, index], { expect, onTestFinished }) => {
    const servers = await startServers(onTestFinished);
    const [stopping, staying] = [servers[index], servers[2]];
    await using balancer = await faultProxy({ port: stopping.port });
    await using lease = consulLease({ service: "orders", url: `http://127.0.0.1:${balancer.port}`, ttlMs: 60_000 });
    const held = await lease.acquire("billing", { owner: "a" });
    const session = async () => Object(await staying.client.ask("GET", "kv/rollcall/orders.leases/billing"))[0].Session;
    const before = await session();

    balancer.targetPort = staying.port;
    await stopping.process.stop();
    await expect.poll(staying.nodes).toBe(2);

    expect([before, await session(), held?.lost.aborted]).toEqual([expect.any(String), before, false]);
    await held?.release();
    expect(await lease.acquire("billing", { owner: "b" })).toBeDefined();
  });
});
