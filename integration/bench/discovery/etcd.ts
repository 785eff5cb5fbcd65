import { Etcd3 } from "etcd3";
import { etcdRegistry } from "../../adapters/etcd/registry.ts";
import { findEtcd } from "../../harness/servers/etcd.ts";
import type { LoadSubject } from "./subject.ts";

/** The newest etcd, against the watch of microsoft/etcd3. */
export const load: LoadSubject = async () => {
  const program = await findEtcd("new");
  return {
    registry: etcdRegistry(program.description, program),
    options: (service, port) => ({ service, url: `http://127.0.0.1:${port}` }),
    heartbeatMs: 5_000, // a third of the default of `ttlMs`
    async watch(server, service, onChange) {
      const client = new Etcd3({ hosts: `127.0.0.1:${server.port}` });
      const prefix = `rollcall/${service}/`;
      const watcher = await client.watch().prefix(prefix).create();
      watcher.on("put", ({ key }) => onChange(key.toString().slice(prefix.length)));
      return async () => {
        await watcher.cancel();
        client.close();
      };
    },
  };
};
