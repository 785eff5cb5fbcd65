import { chmodSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../scripts/lib/server-report.ts";
import { consul } from "../adapters/consul/program.ts";
import { temporaryFolder } from "../harness/cleanup.ts";
import { addressOf, filter, findFaultyNetworks, Site } from "../harness/network/site.ts";
import { NodeProcess } from "../harness/processes/node-process.ts";
import { EtcdServer, findEtcd } from "../harness/servers/etcd.ts";
import type { Program } from "../harness/servers/find-program.ts";
import { findPostgres, PostgresServer } from "../harness/servers/postgres.ts";
import { run } from "../harness/servers/run.ts";
import { ServerProcess } from "../harness/servers/server-process.ts";
import { until } from "../harness/until.ts";
import type { CallingHandlers } from "./programs/calling-orders.ts";
import { exampleModule } from "./support/example-module.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);
const etcd = await findServer("etcd", () => findEtcd("any"));
const postgres = await findServer("postgres", findPostgres);

const CALLER = fileURLToPath(new URL("programs/calling-orders.ts", import.meta.url));
/** As many as the calling program has, with all its clients. */
const CALLERS = 16;
/** The machines with lower numbers run the servers. */
const [CLIENT, REGISTRY] = [5, 6];

/** Returns a function that copies a file of the guide for another adapter. */
const withAdapter = (name: string, url: string) => (file: string) => {
  const code = readFileSync(file, "utf8").replaceAll("consul", name);
  const copy = file.replace(/\.ts$/, `-${name}.ts`);
  writeFileSync(copy, code.replace('"orders" }', `"orders", url: "${url}" }`));
  return copy;
};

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
    return { env: {}, adapt: withAdapter("etcd", `http://${machine.address}:${server.port}`) };
  },
  async postgres(site: Site) {
    const hba = join(temporaryFolder("hba", onTestFinished), "pg_hba.conf");
    chmodSync(dirname(hba), 0o755);
    writeFileSync(hba, "host all all all scram-sha-256");
    const settings = { listen_addresses: addressOf(REGISTRY), hba_file: hba };
    const { prefix } = site.machine(REGISTRY);
    const server = await PostgresServer.start(postgres as NonNullable<typeof postgres>, settings, undefined, prefix);
    onTestFinished(() => server[Symbol.asyncDispose]());
    return { env: {}, adapt: withAdapter("postgres", server.url().replace("127.0.0.1", addressOf(REGISTRY))) };
  },
};

describe.skipIf(!namespaces || !consul || !etcd || !postgres).each(["consul", "etcd", "postgres"] as const)(
  "the guide's programs on %s",
  (name) => {
    it("fail no call in a deploy, and only calls in flight when a server is killed or vanishes", {
      timeout: 300_000,
    }, async () => {
      const site = await Site.create(REGISTRY, onTestFinished);
      const { adapt, env } = await REGISTRIES[name](site);
      const [program, services, request] = ["// server.ts", "// services.ts", "// get-order.ts"].map((marker) =>
        adapt(exampleModule("discovery/without-a-cluster", marker)),
      );
      const other = adapt(exampleModule("discovery/other-clients", "// orders.ts"));
      const start = (number: number) =>
        new NodeProcess(String(program), { ...site.machine(number).processOptions, env });
      const servers = new Map([1, 2, 3].map((number) => [number, start(number)]));
      const options = {
        ...site.machine(CLIENT).processOptions,
        env,
        setup: { services, request, other },
        serves: true,
      };
      const client = new NodeProcess<never, CallingHandlers>(CALLER, options);
      const untilListed = async () => {
        const wanted = [...servers.keys()].sort().map((number) => `${addressOf(number)}:8080`);
        await expect.poll(() => client.ask("listed"), { timeout: 90_000 }).toEqual([wanted, wanted]);
        const calls = await client.ask("calls");
        await until(async () => (await client.ask("calls")) > calls + 100, "the calls go on");
      };
      const failuresOf = async (phase: string) => {
        await untilListed();
        const tallies = await client.ask("take");
        for (const { calls, failures, name: by } of tallies)
          console.log(`${name}, ${phase}, ${by}: ${failures.length} of ${calls} calls failed`, ...new Set(failures));
        return tallies.flatMap(({ failures }) => failures);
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

      // The guide gives a server 30 s for its stop, whether the registry falls silent before its start or after it.
      await filter(site.machine(REGISTRY), ['iifname != "lo" drop']);
      const late = start(1);
      const isServing = () => run([...site.machine(1).prefix, "curl", "127.0.0.1:8080"]).then(Boolean, () => false);
      await until(isServing, "the server responds");
      const ends = [late, servers.get(3)].map(async (server) => {
        const signalledAt = performance.now();
        const exit = await server?.kill("SIGTERM", 30_000);
        console.log(`${name} is silent: a stop took ${Math.round(performance.now() - signalledAt)} ms`);
        return exit;
      });
      expect(await Promise.all(ends), String(late)).toEqual(Array(2).fill({ code: 0, signal: null }));
    });
  },
);
