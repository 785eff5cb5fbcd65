import { setTimeout as pause } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { addressOf, contactsOf, findFaultyNetworks, Site } from "../../harness/network/site.ts";
import type { Child } from "../../harness/processes/child.ts";
import { NodeProcess } from "../../harness/processes/node-process.ts";
import { now } from "../../harness/processes/protocol.ts";
import type { RegisterEvent, RegisterSetup } from "./programs/register-node.ts";
import { findViolations, type Write } from "./support/register-history.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);

const PROGRAM = `${import.meta.dirname}/programs/register-node.ts`;
const MACHINES = 5;
/** How long the nodes write between two steps, in milliseconds. */
const STEP_MS = 500;

/** Starts a node that owns registers and writes to all of them. Resolves when it is up. */
async function startNode(site: Site, machine: number, formationOf = 3): Promise<NodeProcess<RegisterEvent>> {
  const setup: RegisterSetup = { host: addressOf(machine), contacts: contactsOf(MACHINES), formationOf };
  const node = new NodeProcess<RegisterEvent>(PROGRAM, { ...site.machine(machine).processOptions, setup });
  await node.firstEvent("up");
  return node;
}

async function leave(node: Child): Promise<void> {
  expect(await node.kill("SIGTERM"), node.stderr).toEqual({ code: 0, signal: null });
}

describe.skipIf(namespaces === undefined)("registers that are entities, written by all nodes", () => {
  it("lose no write, and no call fails, while nodes restart, join and leave", { timeout: 300_000 }, async (test) => {
    const site = await Site.create(MACHINES, test.onTestFinished);
    const start = (machine: number) => startNode(site, machine);
    const nodes = await Promise.all([1, 2, 3].map((machine) => start(machine)));
    const all = [...nodes];
    await pause(STEP_MS);
    for (const [at, node] of nodes.entries()) {
      await leave(node);
      const next = await start(at + 1);
      nodes[at] = next;
      all.push(next);
      await pause(STEP_MS);
    }
    const added = await Promise.all([4, 5].map((machine) => start(machine)));
    all.push(...added);
    await pause(STEP_MS);
    await Promise.all(added.map((node) => leave(node)));
    await pause(STEP_MS);
    for (const node of nodes) await leave(node);

    const writes = all.flatMap((node) => node.events("write"));
    const slowestMs = Math.max(...writes.map(({ endedAt, sentAt }) => endedAt - sentAt));
    console.log(`${writes.length} writes by ${all.length} nodes, the slowest took ${slowestMs.toFixed(0)} ms`);
    expect(writes.length).toBeGreaterThan(1_000);
    expect(writes.filter(({ failed }) => failed !== undefined)).toEqual([]);
    expect(findViolations(writes)).toEqual([]);
  });

  it("have no second owner in the larger side of a split, and keep its writes", { timeout: 300_000 }, async (test) => {
    const site = await Site.create(MACHINES, test.onTestFinished);
    const machines = Array.from({ length: MACHINES }, (_, at) => at + 1);
    const nodes = await Promise.all(machines.map((machine) => startNode(site, machine, MACHINES)));
    await pause(STEP_MS);
    await site.cut([1, 2], [3, 4, 5]);
    const [smaller, larger] = [nodes.slice(0, 2), nodes.slice(2)];
    await Promise.all(smaller.map(({ exited }) => exited));
    const endedAt = now();
    // The others may need longer to take over what the smaller side had.
    const answers = () => larger.every((node) => hasAll(node.events("write").filter(({ sentAt }) => sentAt > endedAt)));
    await expect.poll(answers, { timeout: 60_000 }).toBe(true);
    await site.heal();
    for (const node of larger) await leave(node);

    const lost = new Set(smaller.map((node) => node.events("up")[0]?.id));
    const writes = nodes.flatMap((node) => node.events("write"));
    expect(findViolations(writes, (node) => lost.has(node))).toEqual([]);
    const late = writes.filter(
      ({ written }) => written !== undefined && lost.has(written.node) && written.at > endedAt,
    );
    expect(late).toEqual([]);
  });
});

/** Whether each register has answered. */
function hasAll(writes: readonly Write[]): boolean {
  return new Set(writes.filter(({ written }) => written !== undefined).map(({ key }) => key)).size === 30;
}
