import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { formatEndpoint, type ServiceDiscovery } from "@rollcall/core";
import { expect, it, onTestFinished, vi } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { exampleModule } from "../../docs/support/example-module.ts";
import { findNamespaces, Host } from "../../harness/network/namespaces.ts";
import { findNomad, startNomad } from "../../harness/servers/http/nomad.ts";

const nomad = await findServer("nomad", findNomad);
const namespaces = await findServer("network-namespaces", findNamespaces);

const recipeFile = (adapter: string, marker: string) => exampleModule(`../adapters/${adapter}/README`, marker);

async function recipe(adapter: string, marker: string): Promise<() => Promise<string[]>> {
  const { discovery } = (await import(recipeFile(adapter, marker))) as { discovery: ServiceDiscovery };
  return async () => (await discovery.lookup()).map(formatEndpoint);
}

function folder(): string {
  const path = mkdtempSync(join(tmpdir(), "rollcall-recipe-"));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(path, { recursive: true });
  });
  return path;
}

it.skipIf(!nomad || !namespaces)(
  "the tasks of a job in Nomad form a cluster, which follows the job's count",
  {
    timeout: 300_000,
  },
  async () => {
    const reports = folder();
    const program = recipeFile("http", "NOMAD_TOKEN").replace(/\.ts$/, "-task.ts");
    writeFileSync(
      program,
      `${readFileSync(recipeFile("http", "NOMAD_TOKEN"), "utf8")}
    import { writeFileSync } from "node:fs";
    import { ClusterSystem } from "@rollcall/cluster";
    import { gracefulShutdown } from "@rollcall/cluster/shutdown";
    const system = await ClusterSystem.start("orders", (settings) => {
      Object.assign(settings, { discovery }).node.host = "auto";
      settings.node.bindPort = Number(NOMAD_HOST_PORT_cluster);
    });
    gracefulShutdown(system, { graceMs: 5_000 });
    const report = (text) => writeFileSync("${reports}/" + process.env.NOMAD_ALLOC_INDEX, text);
    const { cluster } = system;
    const timer = setInterval(() => report(cluster.membership.size + " of " + cluster.explain().join.discovery?.listed), 100);
    report((await system.terminated.finally(() => clearInterval(timer))).reason);`,
    );
    const host = await Host.create(onTestFinished);
    await using server = await startNomad(nomad!, host.prefix);
    onTestFinished(({ task }) => void (task.result?.state === "fail" && console.log(server.agent.lines.join("\n"))));
    const runJob = (count: number) =>
      server.command(
        ["job", "run", "-detach", "-"],
        `job "orders" {
        group "orders" {
          count = ${count}
          network {
            port "cluster" {}
          }
          service {
            name     = "orders-cluster"
            provider = "nomad"
            port     = "cluster"
          }
          task "orders" {
            driver = "raw_exec"
            identity { env = true }
            config {
              command = "${process.execPath}"
              args    = ["${program}"]
            }
          }
        }
      }`,
      );
    const reported = () => readdirSync(reports).map((name) => readFileSync(join(reports, name), "utf8"));
    await runJob(3);
    await expect.poll(reported, { timeout: 120_000 }).toEqual(["3 of 3", "3 of 3", "3 of 3"]);
    await runJob(2);
    await expect.poll(reported, { timeout: 120_000 }).toEqual(["2 of 2", "2 of 2", "left"]);
  },
);

// "Eureka REST operations" in the wiki of Netflix/eureka; XML unless the request accepts JSON.
it("the recipe for Eureka lists the instances that are up or starting, also a single one", async () => {
  const instance = (last: number, status: string, metadata: object) => {
    const port = { $: 8080, "@enabled": "true" };
    return { instanceId: `orders-${last}`, app: "ORDERS", ipAddr: `10.0.0.${last}`, status, port, metadata };
  };
  const empty = { "@class": "java.util.Collections$EmptyMap" };
  let registered: object | undefined;
  const server = createServer(({ headers, url }, response) => {
    if (url !== "/eureka/apps/ORDERS" || registered === undefined) response.writeHead(404).end();
    else if (headers.accept !== "application/json") response.end("<application/>");
    else response.end(JSON.stringify({ application: { name: "ORDERS", instance: registered } }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  vi.stubEnv("EUREKA_URL", `http://127.0.0.1:${(server.address() as AddressInfo).port}/eureka`);
  const listed = await recipe("http", "EUREKA_URL");
  await expect(listed()).rejects.toMatchObject({ retryable: true });
  registered = instance(1, "STARTING", empty);
  expect(await listed()).toEqual(["10.0.0.1:7337"]);
  registered = [
    instance(1, "UP", { clusterPort: "7400" }),
    instance(2, "DOWN", empty),
    instance(3, "OUT_OF_SERVICE", empty),
  ];
  expect(await listed()).toEqual(["10.0.0.1:7400"]);
});

// ContainerList in the reference of the Docker Engine API: `filters` is JSON of the form map[string][]string.
it("the recipe for Docker lists the address of each container in the one network", async () => {
  const socket = join(folder(), "docker.sock");
  let filters: unknown;
  const server = createServer(({ url = "" }, response) => {
    filters = JSON.parse(new URL(url, "http://localhost").searchParams.get("filters") ?? "");
    const Networks = { bridge: { IPAddress: "172.17.0.2" }, shop_default: { IPAddress: "172.18.0.2" } };
    const onlyV6 = { Networks: { shop_default: { IPAddress: "", GlobalIPv6Address: "fd00::3" } } };
    response.end(
      JSON.stringify([{ Networks }, onlyV6].map((NetworkSettings, at) => ({ Id: `8dfa${at}`, NetworkSettings }))),
    );
  });
  await once(server.listen(socket), "listening");
  onTestFinished(() => void server.close());
  vi.stubEnv("DOCKER_SOCKET", socket);
  expect(await (await recipe("http", "DOCKER_SOCKET"))()).toEqual(["172.18.0.2:7337", "[fd00::3]:7337"]);
  expect(filters).toEqual({
    label: ["com.docker.compose.service=orders"],
    network: ["shop_default"],
    status: ["running"],
  });
});

const device = (last: number, Online: boolean, Tags?: string[]) => {
  return { Online, Tags, TailscaleIPs: [`100.64.0.${last}`, `fd7a:115c:a1e0::${last}`] };
};
const TAGS = ["tag:orders"];

// The forms: `gcloud topic formats`; `az vm list-ip-addresses`; the schema Server of hcloud-go; Status in Tailscale's
// ipn/ipnstate/ipnstate.go.
it.each<[program: string, output: unknown, listed: string[] | string]>([
  ["gcloud", "10.128.0.2\n10.128.0.3\n", ["10.128.0.2:7337", "10.128.0.3:7337"]],
  ["gcloud", "", []],
  ["az", ["10.0.0.4"], ["10.0.0.4:7337"]],
  ["az", "", "INVALID_RESPONSE"],
  [
    "hcloud",
    ["running", "off"].map((status, at) => ({ status, private_net: [{ ip: `10.0.0.${at}` }] })),
    ["10.0.0.0:7337"],
  ],
  ["hcloud", [{ status: "running", private_net: null }], "INVALID_RESPONSE"],
  ["hcloud", null, []],
  [
    "tailscale",
    {
      BackendState: "Running",
      Self: device(1, true, TAGS),
      Peer: { a: device(2, true, TAGS), b: device(3, false, TAGS), c: device(4, true) },
    },
    ["100.64.0.1:7337", "100.64.0.2:7337"],
  ],
  ["tailscale", { BackendState: "NeedsLogin", Self: device(1, false), Peer: null }, "INVALID_RESPONSE"],
])("the recipe for %s reads what the program prints (case %#)", async (program, output, expected) => {
  const path = folder();
  writeFileSync(join(path, "output"), typeof output === "string" ? output : JSON.stringify(output));
  writeFileSync(join(path, program), `#!/bin/sh\ncat ${path}/output\n`, { mode: 0o755 });
  vi.stubEnv("PATH", `${path}${delimiter}${process.env.PATH}`);
  const listed = await recipe("exec", `["${program}"`);
  expect(await listed().catch(({ code }) => code)).toEqual(expected);
});
