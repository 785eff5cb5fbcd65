import { describe, it } from "vitest";
import { FIRST_RELEASE, RELEASES } from "./releases.ts";
import { type ReleasedNode, startCluster } from "./support/released-node.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";

for (const commit of RELEASES.filter((each) => each !== FIRST_RELEASE)) {
  const release = await findRelease(commit);

  describe(`a node of release ${commit} and one of today`, () => {
    it("exchange large Socket.IO events, and the reports of their management", async ({ expect, onTestFinished }) => {
      const nodes = await startCluster([TODAY, release], { newPackages: true }, onTestFinished);
      const [current, released] = nodes as [ReleasedNode, ReleasedNode];
      await current.answers([released.address], "servers");
      await released.answers([current.address], "servers");
      for (const node of nodes) expect(await node.ask("echoEvent", 3_000_000)).toEqual([3_000_000]);

      expect(await current.ask("reports")).toEqual(["up", "NO_MANAGEMENT"]);
      expect(await released.ask("reports")).toEqual(["up", "up"]);
      expect(await current.ask("reports")).toEqual(["up", "up"]);
      for (const node of nodes) expect(await node.ask("errors")).toEqual([]);
    });
  });
}
