import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import * as grpc from "@grpc/grpc-js";
import { consulDiscovery } from "@rollcall/consul";
import { etcdDiscovery } from "@rollcall/etcd";
import { announceServer, registerResolver } from "@rollcall/grpc";
import { describe, expect, it, onTestFinished } from "vitest";
import { consul } from "../../adapters/consul/program.ts";
import { etcdNew } from "../../adapters/etcd/versions.ts";
import { exampleModule } from "../../docs/support/example-module.ts";
import { freePort } from "../../harness/ports.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { ConsulServer } from "../../harness/servers/consul.ts";
import { EtcdServer } from "../../harness/servers/etcd.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { ask, startEcho } from "./support/echo.ts";

const REGISTRIES = [
  { name: "consul", program: consul, Server: ConsulServer, create: consulDiscovery },
  { name: "etcd", program: (await etcdNew()).program, Server: EtcdServer, create: etcdDiscovery },
];
const ROUNDS = 30;

const median = (values: number[]) => values.toSorted((a, b) => a - b)[values.length >> 1] as number;
const summary = (values: number[]) => `median ${median(values).toFixed(1)}, worst ${Math.max(...values).toFixed(1)} ms`;

const run = ([program = "", ...args]: string[], env = {}) => startProgram(program, { args, env });

/** Keeps calls to `rollcall:///orders` in flight, without retries, until it is stopped. */
function load(callers: number) {
  const client = new grpc.Client("rollcall:///orders", grpc.credentials.createInsecure());
  const counts = new Map<string, number>();
  const failures: unknown[] = [];
  let isRunning = true;
  const loops = Array.from({ length: callers }, async () => {
    while (isRunning && failures.length < 10) {
      await ask(client).then(
        (name) => counts.set(name, (counts.get(name) ?? 0) + 1),
        (error) => failures.push(error),
      );
    }
  });
  const stop = async () => {
    isRunning = false;
    await Promise.all(loops);
    client.close();
  };
  onTestFinished(stop);
  return { counts, failures, stop };
}

for (const { name, program, Server, create } of REGISTRIES) {
  /** Starts the registry, and resolves `rollcall:///orders` with it. */
  const start = async (service: string) => {
    const registry = await Server.start(program as Program);
    onTestFinished(() => registry[Symbol.asyncDispose]());
    const url = `http://127.0.0.1:${registry.port}`;
    const open = () => {
      const discovery = create({ service, url });
      onTestFinished(() => discovery[Symbol.asyncDispose]());
      return discovery;
    };
    registerResolver(grpc, { orders: open() });
    return { url, open };
  };

  describe.skipIf(!program)(`with ${name}`, () => {
    it("a new server gets its first call about as soon as it can register and be called directly", async () => {
      const discovery = (await start("latency")).open();
      const serve = async () => {
        const called = Promise.withResolvers<number>();
        const echo = await startEcho("any", { onCall: () => called.resolve(performance.now()) });
        onTestFinished(() => echo.server.forceShutdown());
        return { ...echo, calledAt: called.promise };
      };
      const { server, host, port } = await serve();
      await announceServer(server, discovery, { host, port });
      const { stop } = load(1);
      const measured: number[] = [];
      const afterResponse: number[] = [];
      const floors: number[] = [];
      for (let round = 0; round < ROUNDS; round++) {
        const [listed, direct] = [await serve(), await serve()];
        // The listing changes between the request to register and its response, so this is an upper bound.
        const startedAt = performance.now();
        const announced = await announceServer(listed.server, discovery, { host, port: listed.port, drainMs: 30 });
        const registeringMs = performance.now() - startedAt;
        measured.push((await listed.calledAt) - startedAt);
        afterResponse.push((await listed.calledAt) - startedAt - registeringMs);

        const connectingAt = performance.now();
        const client = new grpc.Client(`ipv4:${host}:${direct.port}`, grpc.credentials.createInsecure());
        await ask(client);
        client.close();
        floors.push(registeringMs + (await direct.calledAt) - connectingAt);
        await announced.stop();
      }
      await stop();
      console.log(`${name}: after the response: ${summary(afterResponse)}`);
      console.log(`${name}: after the request: ${summary(measured)}; floor: ${summary(floors)}`);
      expect(median(measured)).toBeLessThan(4 * median(floors));
    });

    it("a rolling restart of three server processes under load fails no call", async () => {
      const { url, open } = await start("restarts");
      const serve = (id: string) => run([join(import.meta.dirname, "programs/server.ts"), id, name, url]);
      const old = ["old-0", "old-1", "old-2"].map(serve);
      const discovery = open();
      await expect.poll(() => discovery.lookup()).toHaveLength(3);
      const { counts, failures, stop } = load(16);
      await expect.poll(() => counts.size).toBe(3);
      for (const [index, child] of old.entries()) {
        await child.kill("SIGTERM");
        expect([child.exit?.code, child.lines, failures]).toEqual([0, [], []]);
        serve(`new-${index}`);
        await expect.poll(() => counts.get(`new-${index}`) ?? 0).toBeGreaterThan(20);
      }
      await stop();
      console.log(`${name}: ${[...counts.values()].reduce((sum, count) => sum + count)} calls in the restart`);
      expect(failures).toEqual([]);
    });
  });
}

it.skipIf(!consul)("the client of the guide calls its server, and both end by themselves", async () => {
  await using registry = await ConsulServer.start(consul as Program);
  const env = { CONSUL_HTTP_ADDR: registry.url, HOST: "127.0.0.1", PORT: String(await freePort()) };
  const [serverFile, clientFile] = [
    exampleModule("discovery/grpc", "// grpc-server.ts"),
    exampleModule("discovery/grpc", "// grpc-client.ts"),
  ];
  const page = readFileSync(join(import.meta.dirname, "../../../docs/discovery/grpc.md"), "utf8");
  writeFileSync(join(dirname(serverFile), "orders.proto"), /```proto\n(.*?)```/s.exec(page)?.[1] ?? "");
  const server = run([serverFile], env);
  await server.line((line) => line === "registered");
  const client = run([clientFile], env);
  await client.exited;
  await server.kill("SIGTERM");
  expect([client.lines, client.exit?.code]).toEqual([["{ id: '42', state: 'shipped' }"], 0]);
  expect([server.lines, server.exit?.code]).toEqual([["registered"], 0]);
});
