import { connect } from "node:net";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { etcdDiscovery } from "@rollcall/etcd";
import { describe, expect, it } from "vitest";
import type { Cleanup } from "../../harness/cleanup.ts";
import { freePort } from "../../harness/ports.ts";
import { RecordingSubscriber } from "../../harness/registries/recording-subscriber.ts";
import { EtcdServer } from "../../harness/servers/etcd.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { answers, ServerProcess } from "../../harness/servers/server-process.ts";
import { EtcdClient } from "./etcd-client.ts";
import { etcdRegistry } from "./registry.ts";
import { etcdVersions } from "./versions.ts";

const SERVICE = "orders";
const PROGRESS_MS = 1_000;
const REQUEST_TIMEOUT_MS = 2_000;
const instance = (number: number) => ({ host: "10.77.0.1", port: 7000 + number, id: `node-${number}` });

/** Starts etcd's own gRPC proxy, which answers some requests itself. @returns its port */
async function startProxy(program: Program, target: number, onTestFinished: Cleanup): Promise<number> {
  const port = await freePort();
  const proxy = await ServerProcess.start("etcd-grpc-proxy", (folder) => ({
    command: [
      ...([program.path, "grpc-proxy", "start", `--endpoints=127.0.0.1:${target}`] as const),
      ...[`--listen-addr=127.0.0.1:${port}`, `--advertise-client-url=127.0.0.1:${port}`],
      `--data-dir=${join(folder, "data")}`,
    ],
    ready: (_child, signal) => answers(() => isListening(port), signal),
  }));
  onTestFinished(() => proxy[Symbol.asyncDispose]());
  return port;
}

function isListening(port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const socket = connect({ port, host: "127.0.0.1" }, () => resolve(void socket.destroy()));
    socket.on("error", reject);
  });
}

for (const { name, program } of await etcdVersions()) {
  describe.skipIf(!program)(`the gRPC proxy of ${name}`, { concurrent: true }, () => {
    it("serves a watch and an announcement for a long time", async ({ onTestFinished }) => {
      const server = await EtcdServer.start(program as Program);
      onTestFinished(() => server[Symbol.asyncDispose]());
      const client = new EtcdClient(server.port);
      onTestFinished(() => client.close());
      const urls = `http://127.0.0.1:${await startProxy(program as Program, server.port, onTestFinished)}`;
      const times = { progressMs: PROGRESS_MS, requestTimeoutMs: REQUEST_TIMEOUT_MS, ttlMs: 3_000 };
      const discovery = etcdDiscovery({ service: SERVICE, urls, ...times });
      const subscriber = new RecordingSubscriber(discovery, etcdRegistry(name, program as Program));
      onTestFinished(() => subscriber[Symbol.asyncDispose]());
      const problems: string[] = [];
      await discovery.announce(instance(1), { report: ({ message }) => problems.push(message) });
      await subscriber.lists([1]);
      // Longer than a watch waits for a response to a progress request, which the proxy does not answer.
      await pause(3 * PROGRESS_MS + 5 * REQUEST_TIMEOUT_MS);
      await client.put(SERVICE, [instance(2)]);
      await subscriber.lists([1, 2]);
      await client.remove(SERVICE, [instance(2)]);
      await subscriber.lists([1]);
      expect([...subscriber.problems, ...problems]).toEqual([]);
    });
  });
}
