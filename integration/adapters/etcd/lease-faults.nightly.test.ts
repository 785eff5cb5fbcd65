import { etcdLease } from "@rollcall/etcd";
import { it } from "vitest";
import type { Cleanup } from "../../harness/cleanup.ts";
import { EtcdServer } from "../../harness/servers/etcd.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { type LeaseServer, leaseFaults } from "../../system/leases/lease-faults.ts";
import { EtcdClient } from "./etcd-client.ts";
import { etcdVersions } from "./versions.ts";

/** Longer than the restart of a server on a busy machine. */
const TTL_MS = 15_000;

async function start(program: Program, onEnd: Cleanup): Promise<LeaseServer> {
  const server = await EtcdServer.start(program);
  onEnd(() => server[Symbol.asyncDispose]());
  return {
    port: server.port,
    process: server.process,
    lease: ({ port, service }) => etcdLease({ url: `http://127.0.0.1:${port}`, service, ttlMs: TTL_MS }),
    async forget(service, key) {
      const client = new EtcdClient(server.port);
      await client.etcd3.delete().key(`rollcall/${service}.leases/${key}`).exec();
      client.close();
    },
  };
}

for (const { name, program } of await etcdVersions()) {
  if (program) leaseFaults(name, (onEnd) => start(program, onEnd));
  else it.skip(`${name}: leases, when something fails`);
}
