import { kubernetesLease } from "@rollcall/kubernetes";
import { it } from "vitest";
import { folder, kubeconfigFile } from "../../../adapters/kubernetes/test/support/kubeconfig-file.ts";
import { findServer } from "../../../scripts/lib/server-report.ts";
import type { Cleanup } from "../../harness/cleanup.ts";
import { type LeaseServer, leaseFaults } from "../../system/leases/lease-faults.ts";
import { findKubernetes, realServer } from "./support/real-server.ts";

/** A server that has just started takes seconds for its first answers. */
const TTL_MS = 15_000;
const programs = await findServer("kubernetes", findKubernetes);

async function start(onEnd: Cleanup): Promise<LeaseServer> {
  if (!programs) throw new Error("Kubernetes is not available.");
  const { port, ca, adminToken, writer, server, namespace } = await realServer(programs).start(onEnd);
  const where = await namespace();
  return {
    port,
    process: server.process,
    async lease({ port, ...options }) {
      const parts = { server: `https://127.0.0.1:${port}`, ca, token: adminToken, namespace: where };
      return kubernetesLease({ kubeconfig: await kubeconfigFile(await folder(onEnd), parts), ...options });
    },
    async forget(service, key) {
      await writer.send("DELETE", `apis/coordination.k8s.io/v1/namespaces/${where}/leases/${service}.${key}`);
    },
  };
}

if (programs) leaseFaults("Kubernetes", start, TTL_MS);
else it.skip("Kubernetes: leases, when something fails");
