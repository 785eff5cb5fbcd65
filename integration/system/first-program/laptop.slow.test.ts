import { setTimeout as pause } from "node:timers/promises";
import { describe, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { exampleModule } from "../../docs/support/example-module.ts";
import type { Cleanup } from "../../harness/cleanup.ts";
import { Ethernet, findNamespaces, Host } from "../../harness/network/namespaces.ts";
import { run } from "../../harness/servers/run.ts";
import { startWatched, untilWhole, viewOf, type Watched } from "./support/watched.ts";

const namespaces = await findServer("network-namespaces", findNamespaces);
const WITH_RESTART = exampleModule("production/deploys", "restart: run");
const SUPERVISED = exampleModule("../adapters/mdns/README", "gracefulShutdown");
/** The default of `settings.node.hostTimeoutMs`. */
const HOST_TIMEOUT_MS = 15_000;

/** A cluster of two machines. The laptop has the lower address, which wins between equal sides. */
async function twoMachines(
  program: string,
  onEnd: Cleanup,
  whileOffline?: (laptop: Watched, machine: Host) => Promise<unknown>,
) {
  const network = await Ethernet.create(onEnd);
  const machine = await Host.create(onEnd);
  const device = await machine.attach(network);
  const address = (change: "add" | "del", number: number) =>
    machine.ip("address", change, `10.1.0.${number}/24`, "dev", device);
  const laptop = startWatched(program, machine);
  await whileOffline?.(laptop, machine);
  await address("add", 1);
  const other = startWatched(program, await network.addHost("10.1.0.2/24"));
  const nodes = () => [laptop, other];
  await untilWhole(nodes);
  return { laptop, other, nodes, address };
}

const alone = (node: Watched) => node.latestEvent("view", ({ members }) => members.length === 1);

describe.skipIf(!namespaces)("on a laptop", { concurrent: true, timeout: 600_000 }, () => {
  it("the program with restart comes back after a change of the address, and after sleep", async ({
    expect,
    onTestFinished,
  }) => {
    const { address, laptop, nodes, other } = await twoMachines(WITH_RESTART, onTestFinished);
    let former = viewOf(laptop)?.self;
    await address("del", 1);
    await address("add", 9);
    await untilWhole(nodes, former);

    former = viewOf(laptop)?.self;
    laptop.signal("SIGSTOP");
    await alone(other);
    laptop.signal("SIGCONT");
    await untilWhole(nodes, former);
    expect(await laptop.kill("SIGINT")).toEqual({ code: 0, signal: null });
  });

  it("the program with restart waits for a late network, and after being offline it yields to the node that was not", async ({
    expect,
    onTestFinished,
  }) => {
    const { address, laptop, nodes, other } = await twoMachines(
      WITH_RESTART,
      onTestFinished,
      async (offline, { prefix }) => {
        await offline.waitFor("it waits", () => offline.stderr.includes("has not found its own address yet"));
        await pause(HOST_TIMEOUT_MS);
        const request = 'fetch("http://127.0.0.1:8080").then((response) => response.text()).then(console.log)';
        expect(await run([...prefix, process.execPath, "--eval", request])).toContain("0 nodes");
      },
    );
    const healthy = viewOf(other)?.self;
    await address("del", 1);
    await Promise.all([laptop, other].map(alone));
    await address("add", 1);
    await untilWhole(nodes);
    expect(viewOf(other)?.self).toBe(healthy);
  });

  it("the program of an adapter's page exits with 1 after a change of the address", async ({
    expect,
    onTestFinished,
  }) => {
    const { address, laptop, other } = await twoMachines(SUPERVISED, onTestFinished);
    await other.kill();
    await address("del", 1);
    await address("add", 9);
    expect(await laptop.exited).toEqual({ code: 1, signal: null });
  });
});
