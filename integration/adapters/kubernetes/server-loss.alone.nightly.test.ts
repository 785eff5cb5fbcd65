import { once } from "node:events";
import { connect, createServer } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import { kubernetesDiscovery, kubernetesLease } from "@rollcall/kubernetes";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ApiWriter } from "../../../adapters/kubernetes/test/support/api-writer.ts";
import { folder, kubeconfigFile } from "../../../adapters/kubernetes/test/support/kubeconfig-file.ts";
import { endpointOf, SLICES, slice } from "../../../adapters/kubernetes/test/support/objects.ts";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { Authority } from "../../harness/certificates.ts";
import type { Cleanup } from "../../harness/cleanup.ts";
import { FaultyProxy } from "../../harness/faulty-proxy.ts";
import { freePort } from "../../harness/ports.ts";
import { RecordingSubscriber } from "../../harness/registries/recording-subscriber.ts";
import { type ReplicatedRegistry, serverLoss } from "../../harness/registries/server-loss.ts";
import { EtcdServer } from "../../harness/servers/etcd.ts";
import { KubeApiServer } from "../../harness/servers/kube-apiserver.ts";
import { findKubernetes, type KubernetesPrograms } from "./support/real-server.ts";

/** `timeout client` of haproxy in kubeadm's "High Availability Considerations". */
const IDLE_MS = 35_000;
/** haproxy's defaults `inter 2s` and `fall 3`: for this long, new connections can still lead to a lost server. */
const HEALTH_CHECK_MS = 6_000;

const programs = (await findServer("kubernetes", findKubernetes)) as KubernetesPrograms;

/** A TCP load balancer that uses its targets in turn, and forgets idle connections. */
async function loadBalancer(targets: number[], onEnd: Cleanup): Promise<number> {
  const port = await freePort();
  let turn = 0;
  const listener = createServer((client) => {
    const server = connect(targets[turn++ % targets.length] as number, "127.0.0.1");
    server.on("error", () => client.destroy());
    client.on("error", () => {}).on("close", () => server.destroy());
    client.pipe(server).pipe(client);
    client.setTimeout(IDLE_MS, () => {
      server.unpipe();
      client
        .unpipe()
        .on("data", () => client.resetAndDestroy())
        .resume();
    });
  });
  await once(listener.listen(port, "127.0.0.1"), "listening");
  onEnd(() => void listener.close());
  return port;
}

async function controlPlane(members: number, onEnd: Cleanup) {
  const authority = await Authority.create(onEnd);
  const certificate = await authority.issue("kube-apiserver");
  const cluster = await EtcdServer.startCluster(programs.etcd, members);
  const own = <T extends EtcdServer | KubeApiServer>(server: T) => {
    onEnd(() => server.process.kill().then(() => server[Symbol.asyncDispose]()));
    return server;
  };
  const [etcd, ...otherMembers] = cluster.map(own) as [EtcdServer, ...EtcdServer[]];
  const startServer = (etcdPort: number) =>
    KubeApiServer.start(programs.apiServer, { etcd, etcdPort, certificate }).then(own);
  const healthy = await startServer(etcd.port);
  const access = { ca: authority.certificate, token: healthy.adminToken };
  const writer = new ApiWriter({ url: `https://127.0.0.1:${healthy.port}`, ...access });
  const optionsFor = async (targets: number[]) => {
    const port = await loadBalancer(targets, onEnd);
    const kubeconfig = await kubeconfigFile(await folder(onEnd), { server: `https://127.0.0.1:${port}`, ...access });
    return { service: `orders-${port}`, kubeconfig };
  };
  return { etcd, otherMembers, healthy, writer, startServer, optionsFor };
}

type ControlPlane = Awaited<ReturnType<typeof controlPlane>>;

async function registryOf(
  plane: ControlPlane,
  used: KubeApiServer,
  toEtcd?: FaultyProxy,
): Promise<ReplicatedRegistry<KubeApiServer>> {
  const targets = [used.port];
  const options = await plane.optionsFor(targets);
  const { service } = options;
  return {
    discovery: async () => kubernetesDiscovery(options),
    lease: () => kubernetesLease(options),
    put: (pod) =>
      plane.writer.create("default", SLICES, slice(service, `${service}-${pod.id}`, { endpoints: [endpointOf(pod)] })),
    inUse: async () => used,
    async lose({ process }, how) {
      if (how === "killed") await process.kill();
      else if (how === "frozen") process.pause();
      // The server keeps its watches open, and serves them from a stale cache, as in kubernetes/kubernetes#97294.
      else toEtcd?.stall();
      targets.push(plane.healthy.port, plane.healthy.port);
      setTimeout(() => targets.shift(), HEALTH_CHECK_MS);
    },
    async loseQuorum() {
      await Promise.all(plane.otherMembers.map(({ process }) => process.kill()));
      return () => Promise.all(plane.otherMembers.map(({ process }) => process.start()));
    },
  };
}

describe.skipIf(!programs)("behind a TCP load balancer", { concurrent: true }, () => {
  // An API server is expensive. So one of them stands for the two healthy servers of all tests that keep the quorum.
  let shared: ControlPlane;
  const cleanups: Parameters<Cleanup>[0][] = [];
  beforeAll(async () => {
    shared = await controlPlane(1, (act) => cleanups.unshift(act));
  });
  afterAll(async () => {
    for (const act of cleanups) await act();
  });

  const row = { name: "Kubernetes", cause: /etcd.*quorum/ };
  const withOwnServer = async (onEnd: Cleanup) => {
    const toEtcd = await FaultyProxy.start(shared.etcd.port, onEnd);
    return registryOf(shared, await shared.startServer(toEtcd.port), toEtcd);
  };
  const withOwnEtcd = (onEnd: Cleanup) => controlPlane(3, onEnd).then((plane) => registryOf(plane, plane.healthy));
  serverLoss({ ...row, start: withOwnServer }, ["killed", "frozen", "cut off"]);
  serverLoss({ ...row, start: withOwnEtcd }, ["no quorum"]);

  it("an idle limit of 35 s fails neither a watch nor a request for a lease", async () => {
    const registry = await registryOf(shared, shared.healthy);
    await using discovery = await registry.discovery();
    await using lease = registry.lease?.();
    await using watcher = new RecordingSubscriber(discovery, { noticeMs: 0, recoveryMs: 0 });
    await lease?.values?.read("record");
    await pause(1.5 * IDLE_MS);
    await lease?.values?.read("record");
    await registry.put?.({ host: "10.77.0.1", port: 7337, id: "node-1" });
    await watcher.lists([1]);
    expect(watcher.problems).toEqual([]);
  });
});
