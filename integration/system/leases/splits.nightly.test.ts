import { setTimeout as pause } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { postgres } from "../../adapters/postgres/programs.ts";
import type { Cleanup } from "../../harness/cleanup.ts";
import { addressOf, contactsOf, findFaultyNetworks, Site } from "../../harness/network/site.ts";
import { NodeProcess } from "../../harness/processes/node-process.ts";
import type { Postgres } from "../../harness/servers/postgres.ts";
import { BUSY_MACHINE_MS, IN_TIME_MS } from "../../harness/timeouts.ts";
import { until } from "../../harness/until.ts";
import type { OwnerEvent, OwnerSetup } from "./programs/owner.ts";
import { faultsIn, Register } from "./support/register.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);

const PROGRAM = `${import.meta.dirname}/programs/owner.ts`;
/** Two nodes, and the register on a third machine. */
const [ONE, TWO, THREE] = [1, 2, 3] as const;
const TTL_MS = 15_000;
/** The promise for two nodes of which one is killed. */
const GOES_ON_MS = 3_000;

/** A node whose singleton writes to the register. */
type Owner = NodeProcess<OwnerEvent>;

async function start(onEnd: Cleanup) {
  const site = await Site.create(THREE, onEnd);
  const register = await Register.start(postgres as Postgres, site.machine(THREE), addressOf(THREE), onEnd);
  const startOwner = (number: number): Owner => {
    const setup: OwnerSetup = { host: addressOf(number), contacts: contactsOf(TWO), url: register.url, ttlMs: TTL_MS };
    return new NodeProcess(PROGRAM, { ...site.machine(number).processOptions, setup });
  };
  const nodes: [Owner, Owner] = [startOwner(ONE), startOwner(TWO)];
  await both(nodes);
  await writtenBy(register, nodes);
  return { site, register, nodes, startOwner };
}

/** Resolves when both nodes are up and reach each other. */
async function both(nodes: readonly Owner[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.latestEvent("members", ({ up }) => up === 2)));
}

/** Resolves with the node whose singleton has made the latest write. */
async function writtenBy(register: Register, nodes: readonly Owner[]): Promise<Owner> {
  let owner: Owner | undefined;
  const find = async () => {
    const fence = (await register.writes()).at(-1)?.fence;
    owner = nodes.find((node) => fence !== undefined && node.events("owns").at(-1)?.fence === fence);
    return owner !== undefined;
  };
  await until(find, "a singleton has written");
  return owner as Owner;
}

function hasEnded(node: Owner): boolean {
  return node.events("terminated").length > 0;
}

describe.skipIf(!namespaces || !postgres)("two nodes with leaseMajority", { timeout: 5 * IN_TIME_MS }, () => {
  it("after splits and their healing, no write of an older owner was accepted", async ({ onTestFinished }) => {
    const { site, register, nodes, startOwner } = await start(onTestFinished);
    let refused = 0;
    for (const isOwnerCutOff of [true, false, true]) {
      // The singleton moves to the leader, also if that has just been restarted.
      const owner = await writtenBy(register, [nodes[0]]);
      const other = nodes.find((node) => node !== owner) as Owner;
      const [here, there] = [owner, other].map((node) => nodes.indexOf(node) + 1) as [number, number];
      await site.cut([here], [there]);
      // Until the other side has the lease, the owner does not reach the registry either.
      if (isOwnerCutOff) await site.deafen(here, [there, THREE]);
      // If both reach the registry, the older node asks first, unless it notices the split much later.
      else await until(() => nodes.some(hasEnded), "one node has ended");
      const [survivor, downed] = isOwnerCutOff || hasEnded(owner) ? [other, owner] : [owner, other];
      if (isOwnerCutOff) {
        await writtenBy(register, [survivor]);
        await site.deafen(here, [there]);
      }
      expect(await downed.firstEvent("terminated")).toEqual({ kind: "terminated", reason: "downed" });
      expect(await writtenBy(register, nodes)).toBe(survivor);
      await site.heal();
      await downed.exited;
      const at = nodes.indexOf(downed);
      nodes[at] = startOwner(at + 1);
      refused += downed.events("refused").length;
      expect(survivor.events("terminated")).toEqual([]);
      await both(nodes);
    }
    expect(faultsIn(await register.writes())).toEqual([]);
    // Both owners that lost the lease went on writing.
    expect(refused).toBeGreaterThanOrEqual(2);
  });

  it("if the one with the singleton is killed, the other goes on within 3 s", async ({ onTestFinished }) => {
    const { register, nodes } = await start(onTestFinished);
    const killed = await writtenBy(register, nodes);
    const survivor = nodes.find((node) => node !== killed) as Owner;
    const killedAt = Date.now();
    await killed.kill();
    await writtenBy(register, [survivor]);
    const { fence } = survivor.events("owns").at(-1) as { fence: number };
    const writes = await register.writes();
    const tookMs = (writes.find((write) => write.fence === fence)?.at as number) - killedAt;
    console.log(`The other node went on after ${Math.round(tookMs)} ms, with a lease of ${TTL_MS} ms.`);
    expect(tookMs).toBeLessThan(GOES_ON_MS + BUSY_MACHINE_MS);
    expect(faultsIn(writes)).toEqual([]);
  });

  it("an outage of the registry that is longer than a lease changes nothing", async ({ onTestFinished }) => {
    const { register, nodes } = await start(onTestFinished);
    const owner = await writtenBy(register, nodes);
    const before = nodes.map((node) => [node.events("members").length, node.events("owns").length]);
    const written = (await register.writes()).length;
    await register.server.kill();
    await pause(2 * TTL_MS);
    await register.server.start();
    const isWritten = async () => (await register.writes().catch(() => [])).length > written;
    await until(isWritten, "the owner writes again");
    expect(await writtenBy(register, nodes)).toBe(owner);
    expect(nodes.map((node) => [node.events("members").length, node.events("owns").length])).toEqual(before);
  });
});
