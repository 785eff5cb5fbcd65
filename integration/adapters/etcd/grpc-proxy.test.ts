import { setTimeout as pause } from "node:timers/promises";
import { etcdDiscovery } from "@rollcall/etcd";
import { describe, it } from "vitest";
import { RecordingSubscriber } from "../../harness/registries/recording-subscriber.ts";
import { EtcdServer } from "../../harness/servers/etcd.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { EtcdClient } from "./etcd-client.ts";
import { startProxy } from "./grpc-proxy.ts";
import { etcdRegistry } from "./registry.ts";
import { etcdVersions } from "./versions.ts";

const SERVICE = "orders";
const PROGRESS_MS = 1_000;
const REQUEST_TIMEOUT_MS = 2_000;
const instance = (number: number) => ({ host: "10.77.0.1", port: 7000 + number, id: `node-${number}` });

for (const { name, program } of await etcdVersions()) {
  describe.skipIf(!program)(`the gRPC proxy of ${name}`, { concurrent: true }, () => {
    it("serves a watch and an announcement for a long time, and an instance whose lease has ended returns", async ({
      expect,
      onTestFinished,
    }) => {
      const server = await EtcdServer.start(program as Program);
      onTestFinished(() => server[Symbol.asyncDispose]());
      const client = new EtcdClient(server.port);
      onTestFinished(() => client.close());
      const url = `http://127.0.0.1:${await startProxy(program as Program, server.port, onTestFinished)}`;
      const times = { progressMs: PROGRESS_MS, timeoutMs: REQUEST_TIMEOUT_MS, ttlMs: 3_000 };
      const discovery = etcdDiscovery({ service: SERVICE, url, ...times });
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

      // The proxy passes "requested lease not found" on with the status UNKNOWN.
      await client.endLease(SERVICE, instance(1));
      await expect.poll(() => client.ids(SERVICE)).toEqual(["node-1"]);
    });
  });
}
