import { faultProxy, leaseConformance, type PassOptions } from "@rollcall/conformance";
import { kubernetesLease } from "@rollcall/kubernetes";
import * as vitest from "vitest";
import { folder, kubeconfigFile } from "../../../adapters/kubernetes/test/support/kubeconfig-file.ts";
import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { atEnd } from "./support/at-end.ts";
import { findKubernetes, realServer } from "./support/real-server.ts";

/** Longer than a restart of the server takes. Requests have a quarter of it, because a busy machine needs seconds. */
const TTL_MS = 18_000;
const programs = await findServer("kubernetes", findKubernetes);

if (programs) {
  const onEnd = atEnd();
  const { port, ca, adminToken, writer, server, namespace, account } = await realServer(programs).start(onEnd);
  const where = await namespace();
  const guest = await account(where);
  let places = 0;

  leaseConformance(runner, {
    name: "Kubernetes",
    // The next owner waits for the whole time, which begins when it first asks.
    expiryMs: 2 * TTL_MS,
    open() {
      const service = `c${++places}`;
      const create = async (pass: PassOptions, token: string) => {
        const door = await faultProxy({ port });
        const parts = { server: `https://127.0.0.1:${door.port}`, ca, token, namespace: where };
        const kubeconfig = await kubeconfigFile(await folder(onEnd), parts);
        return { lease: kubernetesLease(pass({ service, kubeconfig, ttlMs: TTL_MS })), door };
      };
      return {
        create: (pass) => create(pass, adminToken),
        createWithoutRights: (pass) => create(pass, guest.token),
        async forget(key) {
          await writer.send("DELETE", `apis/coordination.k8s.io/v1/namespaces/${where}/leases/${service}.${key}`);
        },
        async restart() {
          await server.process.kill();
          await server.process.start();
        },
      };
    },
  });
} else vitest.it.skip("Kubernetes: lease conformance");
