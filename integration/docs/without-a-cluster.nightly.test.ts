import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../scripts/lib/server-report.ts";
import { consul } from "../adapters/consul/program.ts";
import { addressOf, filter, findFaultyNetworks, Site } from "../harness/network/site.ts";
import { NodeProcess } from "../harness/processes/node-process.ts";
import { EtcdServer, findEtcd } from "../harness/servers/etcd.ts";
import type { Program } from "../harness/servers/find-program.ts";
import { ServerProcess } from "../harness/servers/server-process.ts";
import { until } from "../harness/until.ts";
import type { CallingHandlers } from "./programs/calling-orders.ts";
import { exampleModule } from "./support/example-module.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);
const etcd = await findServer("etcd", () => findEtcd("any"));

const CALLER = fileURLToPath(new URL("programs/calling-orders.ts", import.meta.url));
/** As many as the calling program has. */
const CALLERS = 4;
/** The machines with lower numbers run the servers. */
const [CLIENT, REGISTRY] = [5, 6];

/** Each starts its registry, and returns a file of the guide as it is for that registry, with its variables. */
const REGISTRIES = {
  async consul(site: Site) {
    const { prefix } = site.machine(REGISTRY);
    const agent = await ServerProcess.start("consul", () => ({
      command: [...prefix, (consul as Program).path, "agent", "-dev", "-bind=127.0.0.1", "-client=0.0.0.0"],
      ready: (child) => child.find((line) => line.includes("Synced node info"), 0),
    }));
    onTestFinished(() => agent[Symbol.asyncDispose]());
    return { env: { CONSUL_HTTP_ADDR: `${addressOf(REGISTRY)}:8500` }, adapt: (file: string) => file };
  },
  async etcd(site: Site) {
    const machine = { prefix: site.machine(REGISTRY).prefix, address: addressOf(REGISTRY) };
    const server = await EtcdServer.start(etcd as Program, { machine });
    onTestFinished(() => server[Symbol.asyncDispose]());
    const adapt = (file: string) => {
      const code = readFileSync(file, "utf8").replaceAll("consul", "etcd");
      const copy = file.replace(/\.ts$/, "-etcd.ts");
      writeFileSync(copy, code.replace('"orders" }', `"orders", url: "http://${machine.address}:${server.port}" }`));
      return copy;
    };
    return { env: {}, adapt };
  },
};

describe.skipIf(!namespaces || !consul || !etcd).each(["consul", "etcd"] as const)(
  "the guide's programs on %s",
  (name) => {
    it("fail no call in a deploy, and only calls in flight when a server is killed or vanishes", {
      timeout: 300_000,
    }, async () => {
      const site = await Site.create(REGISTRY, onTestFinished);
      const { adapt, env } = await REGISTRIES[name](site);
      const [program, module] = ["// server.ts", "// orders.ts"].map((marker) =>
        adapt(exampleModule("discovery/without-a-cluster", marker)),
      );
      const start = (number: number) =>
        new NodeProcess(String(program), { ...site.machine(number).processOptions, env });
      const servers = new Map([1, 2, 3].map((number) => [number, start(number)]));
      const options = { ...site.machine(CLIENT).processOptions, env, setup: { module }, serves: true };
      const client = new NodeProcess<never, CallingHandlers>(CALLER, options);
      const untilListed = async () => {
        const wanted = [...servers.keys()].sort().map((number) => `${addressOf(number)}:8080`);
        await expect.poll(async () => (await client.ask("listed")).sort(), { timeout: 90_000 }).toEqual(wanted);
        const calls = await client.ask("calls");
        await until(async () => (await client.ask("calls")) > calls + 200, "the calls go on");
      };
      const failuresOf = async (phase: string) => {
        await untilListed();
        const { calls, failures } = await client.ask("take");
        console.log(`${name}, ${phase}: ${failures.length} of ${calls} calls failed`, ...new Set(failures));
        return failures;
      };
      await untilListed();
      await client.ask("take");

      for (const [added, removed] of [[4, 1] as const, [1, 2] as const, [2, 3] as const]) {
        servers.set(added, start(added));
        await untilListed();
        expect(await servers.get(removed)?.kill("SIGTERM")).toEqual({ code: 0, signal: null });
        servers.delete(removed);
      }
      expect(await failuresOf("a rolling deploy")).toEqual([]);

      await servers.get(1)?.kill("SIGKILL");
      servers.delete(1);
      servers.set(3, start(3));
      expect((await failuresOf("kill -9")).length).toBeLessThanOrEqual(CALLERS);

      await filter(site.machine(2), ['iifname != "lo" drop']);
      servers.delete(2);
      // The request on each open connection is lost. New connections time out, and their calls go to other servers.
      expect((await failuresOf("a machine that drops all packets")).length).toBeLessThanOrEqual(CALLERS);
      await client.ask("stop");
    });
  },
);
