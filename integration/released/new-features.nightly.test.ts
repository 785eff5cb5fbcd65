import { describe, type ExpectStatic, it } from "vitest";
import { IN_TIME_MS } from "../harness/timeouts.ts";
import { FIRST_RELEASE, RELEASES, SECOND_RELEASE } from "./releases.ts";
import { eachSeesAll, leaseFile, type ReleasedNode, startCluster } from "./support/released-node.ts";
import { findRelease, type Packages, TODAY } from "./support/released-packages.ts";

const KEYS = Array.from({ length: 20 }, (_, index) => `key-${index}`);
const countOf = (number: number) => KEYS.map(() => number);

/** Each of two nodes counts all entities up, publishes to both, and finds the Socket.IO server of the other. */
async function useTogether(nodes: readonly ReleasedNode[], expect: ExpectStatic): Promise<void> {
  const addresses = nodes.map(({ address }) => address);
  for (const [index, node] of nodes.entries()) {
    // Repeated, because entities can take long to start while all processes do.
    await node.answers(countOf(index), "last", KEYS);
    expect(await node.ask("count", KEYS)).toEqual(countOf(index + 1));
    expect(await node.ask("publish", node.address)).toBe(2);
    await node.answers(addresses.toSpliced(index, 1), "servers");
  }
  for (const node of nodes) expect(await node.ask("heard")).toEqual(addresses);
}

for (const commit of RELEASES) {
  const release = await findRelease(commit);

  describe(`nodes of release ${commit} and of today`, () => {
    const orders = [
      ["a released node", release, TODAY],
      ["a current node", TODAY, release],
    ] as const;

    const hasLargeValues = commit !== FIRST_RELEASE && commit !== SECOND_RELEASE;
    const large = hasLargeValues ? "exchange large values" : "refuse values that the released node cannot receive";

    it.concurrent(`${large}, and go on`, async ({ expect, onTestFinished }) => {
      // On a busy machine, the largest value takes longer than the default.
      const setup = { callTimeoutMs: IN_TIME_MS };
      const [current, released] = (await startCluster([TODAY, release], setup, onTestFinished)) as ReleasedNode[];
      const sizes = [1_000_000, 2_000_000, 10_000_000, 10];
      const results = await Promise.all(
        sizes.map((bytes) => current?.ask("echoBytes", released?.address ?? "", bytes)),
      );
      expect(results).toEqual(hasLargeValues ? sizes : [1_000_000, "UNDECODABLE", "TOO_LARGE", 10]);
    });

    it.concurrent.for(commit === FIRST_RELEASE ? [] : orders)(
      "share entities, topics, a job and Socket.IO, and hand them over when %s leaves",
      async ([, one, other], { expect, onTestFinished }) => {
        const setup = { lease: leaseFile(onTestFinished), newPackages: true };
        const nodes = await startCluster([one, other], setup, onTestFinished);
        const [leaving, staying] = nodes as [ReleasedNode, ReleasedNode];
        await useTogether(nodes, expect);
        const lastRun = await Promise.any(nodes.map((node) => node.ask("nextRun")));

        expect(await leaving.leave()).toEqual([]);
        await eachSeesAll([staying]);
        expect(await staying.ask("count", KEYS)).toEqual(countOf(3));
        expect(await staying.ask("nextRun")).toBeGreaterThan(lastRun);
        expect(await staying.ask("errors")).toEqual([]);
      },
    );

    it.concurrent.for(commit === FIRST_RELEASE ? [] : [commit])(
      "tell a caller of %s that a store is away",
      async (_, { onTestFinished }) => {
        const nodes = await startCluster([TODAY, release], { newPackages: true }, onTestFinished);
        const [current, released] = nodes as [ReleasedNode, ReleasedNode];
        await current.ask("hostStored");
        const codes =
          commit === SECOND_RELEASE ? ["REMOTE_ERROR", "STORE_UNAVAILABLE"] : ["STORE_UNAVAILABLE", undefined];
        await released.answers([...codes, true], "callStored");
      },
    );

    it.concurrent.for(commit === FIRST_RELEASE ? orders : [])(
      "form a cluster led by %s, in which current nodes use entities, topics, schedules, Socket.IO and a lease",
      async ([, one, other], { expect, onTestFinished }) => {
        const lease = leaseFile(onTestFinished);
        const setupOf = (packages: Packages) => (packages === TODAY ? { lease, newPackages: true } : {});
        const nodes = await startCluster([one, other, one, other], setupOf, onTestFinished);
        const isCurrent = (_: unknown, index: number) => [one, other][index % 2] === TODAY;
        const current = nodes.filter(isCurrent);
        const released = nodes.filter((node) => !current.includes(node));
        await useTogether(current, expect);
        const [leaving, lastRun] = await Promise.any(
          current.map(async (node) => [node, await node.ask("nextRun")] as const),
        );

        expect(await leaving.leave()).toEqual([]);
        const staying = current.find((node) => node !== leaving) as ReleasedNode;
        await eachSeesAll([staying, ...released]);
        expect(await staying.ask("count", KEYS)).toEqual(countOf(3));
        expect(await staying.ask("publish", "alone")).toBe(1);
        expect(await staying.ask("nextRun")).toBeGreaterThan(lastRun);

        // The current node downs by lease, and the released one after a time.
        const [crashing, ...others] = released;
        await crashing?.kill();
        await eachSeesAll([staying, ...others]);
        for (const node of [staying, ...others]) expect(await node.ask("errors")).toEqual([]);
      },
    );
  });
}
