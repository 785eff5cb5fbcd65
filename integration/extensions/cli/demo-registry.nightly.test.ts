import { readdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { beforeEach, describe, expect, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { EtcdClient } from "../../adapters/etcd/etcd-client.ts";
import { findKubernetes } from "../../adapters/kubernetes/support/real-server.ts";
import { needsLinux } from "../../harness/linux.ts";
import { findNamed } from "../../harness/servers/bind.ts";
import { findConsul } from "../../harness/servers/consul.ts";
import { EtcdServer, findEtcd } from "../../harness/servers/etcd.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { findNats } from "../../harness/servers/nats.ts";
import { until } from "../../harness/until.ts";
import { DemoRun } from "./support/demo-run.ts";
import { expectWholeScenario } from "./support/scenario.ts";

const found = {
  consul: await findServer("consul", findConsul),
  dns: await findServer("bind", findNamed),
  etcd: await findServer("etcd", () => findEtcd("any")),
  nats: await findServer("nats", () => findNats("any")),
};
const { etcd } = found;
const kubernetes = await findServer("kubernetes", findKubernetes);

/** The programs that the demonstration may start for each registry. */
const registries: readonly [discovery: string, programs: readonly Program[]][] = [
  ...Object.entries(found).flatMap(([name, program]): typeof registries => (program ? [[name, [program]]] : [])),
  ...(kubernetes
    ? [["kubernetes", [kubernetes.etcd, kubernetes.apiServer]] satisfies (typeof registries)[number]]
    : []),
];

/** An environment whose PATH starts with these programs. */
function environmentOf(programs: readonly Program[]): Record<string, string> {
  const folders = programs.map(({ path }) => dirname(path));
  return { ...Object.assign({}, ...programs.map(({ env }) => env)), PATH: [...folders, process.env.PATH].join(":") };
}

describe.each(registries)("the demonstration with --discovery %s", (discovery, programs) => {
  it("shows all events in order, exits with 0, and leaves no process or file", async () => {
    await expectWholeScenario(discovery, environmentOf(programs));
  });
});

describe.skipIf(!etcd)("the demonstration with a running registry", () => {
  it("uses the registry and removes its entries", async () => {
    await using server = await EtcdServer.start(etcd as Program);
    const url = `http://127.0.0.1:${server.port}`;
    await using demo = new DemoRun(["--json", "--nodes", "2", "--discovery", "etcd", "--url", url]);
    const opening = await demo.until(({ event }) => event === "opening");
    const { service } = opening.discovery as { service: string };
    expect(await demo.exited, demo.stdout + demo.stderr).toEqual({ code: 0, signal: null });
    const client = new EtcdClient(server.port);
    // The killed node could not withdraw its entry, which expires with its lease.
    expect((await client.ids(service)).length).toBeLessThanOrEqual(1);
    client.close();
  });
});

const started = registries.filter(([name]) => name === "etcd" || name === "kubernetes");

describe.each(started)("the demonstration that starts %s", (discovery, programs) => {
  const env = environmentOf(programs);
  beforeEach((context) => needsLinux(context, "/proc"));
  const serversIn = (folder: string) => processesIn(folder, programs);

  it("leaves no registry process after kill -9", async () => {
    await using demo = new DemoRun(["--json", "--discovery", discovery], { env });
    await demo.until(({ event }) => event === "found");
    expect(serversIn(demo.folder)).toHaveLength(programs.length);
    demo.signal("SIGKILL");
    await until(() => serversIn(demo.folder).length === 0, "the servers of the demonstration have ended");
    await until(() => readdirSync(demo.folder).length === 0, "the folder of the demonstration is deleted");
  });

  it("stops the registry after Ctrl-C only when all nodes have withdrawn", async () => {
    await using demo = new DemoRun(["--json", "--discovery", discovery], { env });
    await demo.until(({ event }) => event === "found");
    demo.signalGroup("SIGINT");
    expect(await demo.exited, demo.stdout + demo.stderr).toEqual({ code: 130, signal: null });
    expect(demo.survivors).toEqual([]);
    expect(serversIn(demo.folder)).toEqual([]);
    expect(readdirSync(demo.folder)).toEqual([]);
  });
});

describe("the demonstration without the programs of a registry", () => {
  it.each([
    ["etcd", /etcd is not on PATH.*etcd-server.*--url/],
    ["kubernetes", /kube-apiserver is not on PATH.*Kubernetes release\)\.$/m],
  ])("says how to get those of %s", async (discovery, advice) => {
    await using demo = new DemoRun(["--discovery", discovery], { env: { PATH: "/nowhere" } });
    expect(await demo.exited).toEqual({ code: 1, signal: null });
    expect(demo.stderr).toMatch(advice);
  });

  it.skipIf(!kubernetes)("explains how to install etcd if only that is missing for Kubernetes", async () => {
    const env = { PATH: dirname(kubernetes?.apiServer.path ?? "") };
    await using demo = new DemoRun(["--discovery", "kubernetes"], { env });
    expect(await demo.exited).toEqual({ code: 1, signal: null });
    expect(demo.stderr).toMatch(/etcd is not on PATH.*etcd-server/);
    expect(readdirSync(demo.folder)).toEqual([]);
  });
});

/** Processes of these programs that store their data below a folder. */
function processesIn(folder: string, programs: readonly Program[]): string[] {
  return readdirSync("/proc").filter((pid) => {
    try {
      const [program, ...args] = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
      return programs.some(({ path }) => path === program) && args.some((arg) => arg.includes(folder));
    } catch {
      return false;
    }
  });
}
