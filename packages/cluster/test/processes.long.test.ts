import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { expect, it, onTestFinished } from "vitest";

/** Runs on the built packages. Prints its address, and then each change of a member. */
const PROGRAM = `
  import { ClusterSystem } from "@rollcall/cluster";
  import { defineDiscovery } from "@rollcall/core";

  const system = await ClusterSystem.start("processes", (settings) => {
    settings.node.port = 0;
    settings.discovery = defineDiscovery({ name: "arguments", lookup: async () => process.argv.slice(1) });
  });
  console.log(system.cluster.self.address);
  for await (const event of system.cluster.events) {
    if (event.kind === "membership") console.log(event.member.node.address, event.to);
  }
`;

async function startNode(...contacts: string[]) {
  const child = spawn(process.execPath, ["--input-type=module", "--eval", PROGRAM, ...contacts], {
    cwd: import.meta.dirname,
  });
  const kill = () => void child.kill("SIGKILL");
  onTestFinished(kill);
  child.stderr.on("data", (data: Buffer) => process.stderr.write(data));
  const lines: string[] = [];
  createInterface(child.stdout).on("line", (line) => lines.push(line));
  await expect.poll(() => lines).not.toEqual([]);
  return { address: String(lines[0]), kill, lines };
}

it("three processes form a cluster, and remove a member that was killed", async () => {
  const first = await startNode();
  const [second, victim] = await Promise.all([startNode(first.address), startNode(first.address)]);
  const allUp = [first, second, victim].map(({ address }) => `${address} up`);
  for (const { lines } of [first, second]) await expect.poll(() => lines).toEqual(expect.arrayContaining(allUp));

  victim.kill();

  for (const { lines } of [first, second]) await expect.poll(() => lines).toContain(`${victim.address} removed`);
});
