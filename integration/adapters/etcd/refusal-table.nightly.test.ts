import { type EtcdDiscoveryOptions, etcdLease } from "@rollcall/etcd";
import { it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { refusalTable } from "../../harness/registries/refusal-table.ts";
import { findEtcdctl } from "../../harness/servers/etcd.ts";
import { run } from "../../harness/servers/run.ts";
import { etcdRegistry } from "./registry.ts";
import { etcdVersions } from "./versions.ts";

const etcdctl = await findServer("etcdctl", findEtcdctl);

for (const { name, program } of await etcdVersions()) {
  if (!program) {
    it.skip(`${name}, when a server refuses`);
    continue;
  }
  refusalTable<Required<EtcdDiscoveryOptions>>(etcdRegistry(name, program), {
    servers: "url",
    lease: ({ service, url, auth, random, timeoutMs }) =>
      etcdLease({ service, url, auth, random, timeoutMs, ttlMs: 60_000 }),
    client:
      etcdctl &&
      (({ url, auth }) => {
        const { username, password } = Object(auth);
        const patient = ["--dial-timeout=30s", "--command-timeout=30s"];
        return run([
          etcdctl.path,
          ...patient,
          `--endpoints=${url}`,
          `--user=${username}:${password}`,
          "get",
          "rollcall/",
        ]);
      }),
    clientSurvives: ["is down"],
  });
}
