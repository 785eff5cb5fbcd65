import { describe, it } from "vitest";
import { freePort } from "../../harness/ports.ts";
import { FIRST_RELEASE } from "../releases.ts";
import type { NumberGiven } from "../support/protocol.ts";
import { eachSeesAll, leaseFile, type ReleasedNode, startCluster, startNode } from "../support/released-node.ts";
import { findRelease, type Packages, TODAY } from "../support/released-packages.ts";

/** Values that JSON cannot represent. */
const VALUES = { at: new Date(0), big: 2n ** 70n, map: new Map([[1, new Set(["a"])]]), bytes: new Uint8Array([1, 2]) };

/** Defines the tests of clusters whose processes run this release and today's packages. */
export async function mixedClusters(commit: string): Promise<void> {
  const release = await findRelease(commit);
  /** Whether these packages have zones, leases and contexts of calls. */
  const isRecent = (packages: Packages) => packages === TODAY || commit !== FIRST_RELEASE;

  describe(`nodes of release ${commit} and of today`, () => {
    it.concurrent.for([
      ["a released node", release, TODAY],
      ["a current node", TODAY, release],
    ] as const)(
      "form a cluster led by %s, call each other's actors, and continue when one leaves or crashes",
      async ([, one, other], { onTestFinished }) => {
        const zoneOf = (packages: Packages) => (isRecent(packages) ? { zone: "eu" } : {});
        const nodes = await startCluster([one, other, one, other], zoneOf, onTestFinished);

        for (const node of nodes) {
          for (const { address } of nodes.filter((remote) => remote !== node)) {
            // Retried, because a released node can lose a call while two connections are merged.
            await node.answers([VALUES, VALUES], "call", address, VALUES);
            await node.answers("OutOfStock: none left", "failure", address);
          }
          await node.answers(["here", "here", "here", "here"], "clerks");
        }
        for (const [index, packages] of [one, other, one, other].entries()) {
          // Calls of the first release have no context, and its nodes ignore that of others.
          const tenants = isRecent(release) ? ["acme"] : ["acme", "unknown"];
          await nodes[index]?.answers(isRecent(packages) ? tenants : [], "tenants");
          // Nodes learn each other's zones although those of the first release do not pass them on.
          const zones = [one, other, one, other].filter(isRecent).map(() => "eu");
          await nodes[index]?.answers(isRecent(packages) ? zones : [], "zones");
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
      "move a singleton during an upgrade and a rollback, and current nodes keep its state%s",
      async ([, hasLease], { expect, onTestFinished }) => {
        const shared = hasLease ? { lease: leaseFile(onTestFinished) } : {};
        const nodes: ReleasedNode[] = [];
        const errors: string[] = [];
        const ofToday = new Set<string>();
        const start = async (packages: Packages, hosts = true) => {
          const contacts = nodes.map(({ address }) => address);
          const node = await startNode(
            packages,
            { contacts, hosts, ...(isRecent(packages) && shared) },
            onTestFinished,
          );
          if (isRecent(packages)) ofToday.add(node.address);
          nodes.push(node);
        };
        for (const packages of [release, release]) await start(packages);
        for (const packages of [release, TODAY]) await start(packages, false);
        await eachSeesAll(nodes);
        const callers = nodes.splice(2);
        // Protocol 1.1 has no farewell, so the news that a leaving node is down can overtake its refusals.
        const tolerated = commit === FIRST_RELEASE ? ["NODE_DOWN"] : [];
        await Promise.all(callers.map((caller) => caller.ask("take", tolerated)));

        for (const packages of [TODAY, TODAY, release, release]) {
          await start(packages);
          await eachSeesAll([...nodes, ...callers]);
          // Two released nodes that disagree about the hosts can lose the state between them.
          const clerks = [...nodes, ...callers].map(() => "here");
          await Promise.all(nodes.map((node) => node.answers(clerks, "clerks")));
          errors.push(...((await nodes.shift()?.leave()) ?? []));
          await eachSeesAll([...nodes, ...callers]);
        }

        for (const taken of await Promise.all(callers.map((caller) => caller.ask("taken")))) {
          expect(new Set(taken.map(({ by }) => by)).size).toBeGreaterThan(1);
          expect(restarts(taken, ofToday)).toEqual([]);
          const fences = taken.flatMap(({ fence }) => fence ?? []);
          expect(fences).toEqual(fences.toSorted((a, b) => a - b));
          expect(fences.length > 0).toBe(hasLease);
        }
        for (const node of [...nodes, ...callers]) errors.push(...(await node.ask("errors")));
        expect(errors).toEqual([]);
      },
    );

    it.concurrent("move a singleton to a released node even if its state is too large", async ({ onTestFinished }) => {
      // Nodes of the first release accept the state in a single message of at most 1 MiB.
      const setup = { hosts: true, ballast: 2 ** 21 };
      const [lowest = 0, ...ports] = (await Promise.all([freePort(), freePort(), freePort()])).sort((a, b) => a - b);
      const first = await startNode(TODAY, { port: ports[0] as number, ...setup }, onTestFinished);
      const contacts = [first.address];
      const caller = await startNode(TODAY, { port: ports[1] as number, contacts }, onTestFinished);
      await caller.answers(first.address, "host");
      const released = await startNode(release, { port: lowest, contacts, ...setup }, onTestFinished);
      await caller.answers(released.address, "host");
    });
  });
}

/** Numbers that do not continue the series, except after a move between two nodes of the first release. */
function restarts(taken: readonly NumberGiven[], ofToday: ReadonlySet<string>): NumberGiven[] {
  return taken.filter(({ number, by }, index) => {
    const before = taken[index - 1];
    return before && before.number >= number && (before.by === by || ofToday.has(before.by) || ofToday.has(by));
  });
}
