import { describe, it } from "vitest";
import { IN_TIME_MS } from "../harness/timeouts.ts";
import { LAST_RELEASE } from "./releases.ts";
import type { NumberGiven } from "./support/protocol.ts";
import { eachSeesAll, leaseFile, type ReleasedNode, startCluster, startNode } from "./support/released-node.ts";
import { findRelease, type Packages, TODAY } from "./support/released-packages.ts";

/** Values that JSON cannot represent. */
const VALUES = { at: new Date(0), big: 2n ** 70n, map: new Map([[1, new Set(["a"])]]), bytes: new Uint8Array([1, 2]) };

const release = await findRelease(LAST_RELEASE);

describe(`nodes of release ${LAST_RELEASE} and of today`, () => {
  it.concurrent.for([
    ["a released node", release, TODAY],
    ["a current node", TODAY, release],
  ] as const)(
    "form a cluster led by %s, call each other's actors, and continue when one leaves or crashes",
    async ([, one, other], { expect, onTestFinished }) => {
      const nodes = await startCluster([one, other, one, other], { zone: "eu" }, onTestFinished);

      for (const node of nodes) {
        for (const { address } of nodes.filter((remote) => remote !== node)) {
          expect(await node.ask("call", address, VALUES)).toEqual([VALUES, VALUES]);
          expect(await node.ask("failure", address)).toBe("OutOfStock: none left");
        }
        await node.answers(["here", "here", "here", "here"], "clerks");
      }
      for (const node of nodes) {
        expect(await node.ask("tenants")).toEqual(["acme"]);
        await node.answers(["eu", "eu", "eu", "eu"], "zones");
      }

      const [leader, next, ...others] = nodes;
      await leader.leave();
      await eachSeesAll([next as ReleasedNode, ...others]);
      await next?.kill();
      await eachSeesAll(others);
    },
  );

  it.concurrent.for([
    ["", false],
    [" and give it growing fencing tokens", true],
  ] as const)(
    "move a singleton during an upgrade and a rollback, and keep its state%s",
    async ([, hasLease], { expect, onTestFinished }) => {
      const shared = hasLease ? { lease: leaseFile(onTestFinished) } : {};
      const nodes: ReleasedNode[] = [];
      const errors: string[] = [];
      const start = async (packages: Packages, hosts = true) => {
        const contacts = nodes.map(({ address }) => address);
        nodes.push(await startNode(packages, { contacts, hosts, ...shared }, onTestFinished));
      };
      for (const packages of [release, release]) await start(packages);
      for (const packages of [release, TODAY]) await start(packages, false);
      await eachSeesAll(nodes);
      const callers = nodes.splice(2);
      await Promise.all(callers.map((caller) => caller.ask("take")));

      for (const packages of [TODAY, TODAY, release, release]) {
        await start(packages);
        await eachSeesAll([...nodes, ...callers]);
        errors.push(...((await nodes.shift()?.leave()) ?? []));
        await eachSeesAll([...nodes, ...callers]);
      }

      for (const taken of await Promise.all(callers.map((caller) => caller.ask("taken")))) {
        expect(new Set(taken.map(({ by }) => by)).size).toBeGreaterThan(1);
        expect(restarts(taken)).toEqual([]);
        const fences = taken.flatMap(({ fence }) => fence ?? []);
        expect(fences).toEqual(fences.toSorted((a, b) => a - b));
        expect(fences.length > 0).toBe(hasLease);
      }
      for (const node of [...nodes, ...callers]) errors.push(...(await node.ask("errors")));
      expect(errors).toEqual([]);
    },
  );

  it.concurrent("exchange values and states that are larger than one frame", async ({ expect, onTestFinished }) => {
    // On a busy machine, the largest value takes longer than the default.
    const setup = { hosts: true, ballast: 2 ** 21, callTimeoutMs: IN_TIME_MS };
    const nodes = await startCluster([TODAY, release, TODAY], setup, onTestFinished);
    const [first, released, last] = nodes as [ReleasedNode, ReleasedNode, ReleasedNode];
    expect(await first.ask("echoBytes", released.address, 10_000_000)).toBe(10_000_000);

    expect(await last.ask("next")).toEqual({ number: 1, by: first.address });
    await first.leave();
    expect(await last.ask("next")).toEqual({ number: 2, by: released.address });
    await released.leave();
    expect(await last.ask("next")).toEqual({ number: 3, by: last.address });
  });
});

/** The numbers that do not continue the series. */
function restarts(taken: readonly NumberGiven[]): NumberGiven[] {
  return taken.filter(({ number }, index) => number <= (taken[index - 1]?.number ?? 0));
}
