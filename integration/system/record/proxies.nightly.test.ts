import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, it, onTestFinished } from "vitest";
import { postgres } from "../../adapters/postgres/programs.ts";
import { Authority } from "../../harness/certificates.ts";
import { freePort } from "../../harness/ports.ts";
import type { Postgres } from "../../harness/servers/postgres.ts";
import { until } from "../../harness/until.ts";
import type { NodeSetup } from "./programs/node.ts";
import {
  BackendNode,
  instancesOn,
  msToReplace,
  PATIENCE_MS,
  startPostgresBackend,
  untilOneCluster,
} from "./support/backend-node.ts";
import { Sidecar } from "./support/sidecar.ts";

/** Four times as long as a minority waits for members that refuse connections, in milliseconds. */
const RESTART_MS = 6_000;

type Three<T> = [T, T, T];

async function createTls(): Promise<NodeSetup["tls"]> {
  const authority = await Authority.create(onTestFinished);
  const { certificateFile, keyFile } = await authority.issue("node");
  return { ca: authority.certificateFile, certificate: certificateFile, key: keyFile };
}

/** Starts three nodes, oldest first. A connection between two passes the sidecars of both. The database is outside. */
async function startMesh(hasTls: boolean) {
  const backend = await startPostgresBackend(postgres as Postgres);
  const tls = hasTls ? await createTls() : undefined;
  // The first node is also the leader, and runs the singleton.
  const ports = [await freePort(), await freePort(), await freePort()].sort((a, b) => a - b);
  const [nodes, sidecars]: [BackendNode[], Sidecar[]] = [[], []];
  for (const port of ports) {
    const bindPort = await freePort();
    const outbound = await Promise.all(ports.map(async (target) => [await freePort(), target] as const));
    const sidecar = new Sidecar(new Map([[port, bindPort], ...outbound]));
    onTestFinished(() => sidecar.stop());
    await sidecar.start();
    const redirects = Object.fromEntries(outbound.map(([own, target]) => [target, own]));
    sidecars.push(sidecar);
    nodes.push(await BackendNode.start({ backend, port, bindPort, redirects, tls }));
  }
  await untilOneCluster(nodes);
  const outboundPorts = sidecars.flatMap(({ used }) => [...used]).filter((port) => !ports.includes(port));
  expect(outboundPorts, "the nodes dial through their sidecars").not.toEqual([]);
  return { nodes: nodes as Three<BackendNode>, sidecars: sidecars as Three<Sidecar> };
}

describe.skipIf(!postgres).for([
  ["without TLS", false],
  ["with TLS", true],
] as const)("three processes with a backend behind proxies, %s", { timeout: 180_000 }, ([, hasTls]) => {
  it("remove a killed process whose proxy closes or resets connections, long before a silent one", async () => {
    const { nodes, sidecars } = await startMesh(hasTls);
    const [first, second, third] = nodes;
    expect(await msToReplace(first, [second, third])).toBeLessThan(PATIENCE_MS / 2);

    const restarted = await BackendNode.start(first.setup);
    await untilOneCluster([restarted, second, third]);
    for (const sidecar of sidecars) sidecar.hangUp = "resetAndDestroy";
    expect(await msToReplace(second, [restarted, third])).toBeLessThan(PATIENCE_MS / 2);
  });

  it("all stay while the proxy of the oldest one restarts, with one instance of a singleton", async () => {
    const { nodes, sidecars } = await startMesh(hasTls);
    const stored = () => nodes[1].ask("stored");
    sidecars[0].stop();
    const isAccusing = async () => (await stored()).accusation !== undefined;
    await Promise.all([sleep(RESTART_MS), until(isAccusing, "a side accuses the other")]);
    await sidecars[0].start();

    await until(async () => !(await isAccusing()), "the accusation ends");
    expect((await stored()).tombstones, nodes.join("\n")).toEqual([]);
    await untilOneCluster(nodes);
    expect(instancesOn(nodes).overlaps()).toEqual([]);
  });
});
