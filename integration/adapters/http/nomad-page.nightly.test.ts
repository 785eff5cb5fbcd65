import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { exampleModule } from "../../docs/support/example-module.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { findNamespaces, Host } from "../../harness/network/namespaces.ts";
import { findNomad, startNomad } from "../../harness/servers/http/nomad.ts";

const nomad = await findServer("nomad", findNomad);
const namespaces = await findServer("network-namespaces", findNamespaces);

const page = readFileSync(join(REPOSITORY, "docs/deploy/containers.md"), "utf8");
const [template] = /template \{.*?\n\s*EOT\s*\}/s.exec(page) ?? [];

it.skipIf(!nomad || !namespaces).each([
  ["ipv4", "127.0.0.1"],
  ["ipv6", "::1"],
])(
  "the template of the page on Nomad forms a cluster on a client with %s",
  { timeout: 300_000 },
  async (family, address) => {
    const reports = temporaryFolder("nomad-page", onTestFinished);
    const example = exampleModule("deploy/containers", "NOMAD_TASK_DIR");
    const program = example.replace(/\.ts$/, "-task.ts");
    writeFileSync(
      program,
      `${readFileSync(example, "utf8")}
    import { writeFileSync } from "node:fs";
    import { ClusterSystem } from "@rollcall/cluster";
    const { cluster } = await ClusterSystem.start("orders", (settings) => {
      Object.assign(settings, { discovery }).node.host = "auto";
      settings.node.bindPort = Number(NOMAD_HOST_PORT_cluster);
    });
    const report = (text) => writeFileSync("${reports}/" + process.env.NOMAD_ALLOC_INDEX, text);
    setInterval(() => report(cluster.membership.size + " at " + NOMAD_IP_cluster), 100);`,
    );
    const host = await Host.create(onTestFinished);
    await using server = await startNomad(nomad!, host.prefix, `client { preferred_address_family = "${family}" }`);
    await server.command(
      ["job", "run", "-detach", "-"],
      `job "orders" {
      group "orders" {
        count = 2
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
          config {
            command = "${process.execPath}"
            args    = ["${program}"]
          }
          ${template}
        }
      }
    }`,
    );
    const reported = () => readdirSync(reports).map((name) => readFileSync(join(reports, name), "utf8"));
    await expect.poll(reported, { timeout: 120_000 }).toEqual([`2 at ${address}`, `2 at ${address}`]);
  },
);
