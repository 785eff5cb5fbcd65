import { type ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { record, Simulation } from "../../../testkit/test/support/simulation.js";

const describedAs = (node: Partial<ClusterSettings["node"]>) => ({
  configure: (settings: ClusterSettings) => void Object.assign(settings.node, node),
});

describe("the attributes of members", () => {
  it("all members know the attributes of a node as soon as they know the node, whichever joined first", async () => {
    await using world = new Simulation({ latencyMs: [0.5, 20] });
    const [plain] = await world.startMany(1);
    const [worker] = await world.startMany(
      1,
      describedAs({ roles: ["worker", "mail"], zone: "eu-1", version: "1.2.3+4" }),
    );
    const events = record(plain);
    await world.join([worker], plain);
    const [late] = await world.startMany(1, describedAs({ zone: "eu-2" }));
    await world.join([late], plain);
    await world.united([plain, worker, late]);

    for (const { cluster } of [plain, worker, late]) {
      expect([...cluster.membership].map(({ attributes }) => attributes)).toEqual([
        undefined,
        { roles: ["worker", "mail"], zone: "eu-1", version: "1.2.3+4" },
        { roles: [], zone: "eu-2" },
      ]);
      expect(cluster.explain().members[1]).toMatchObject({ attributes: { zone: "eu-1" } });
    }
    const changes = events.filter((event) => event.kind === "membership");
    const ofWorker = changes.filter(({ member }) => member.node.id === worker.cluster.self.id);
    expect(ofWorker.map(({ to, member }) => [to, member.attributes?.zone])).toEqual([
      ["joining", "eu-1"],
      ["up", "eu-1"],
    ]);
  });

  it.each([
    [
      "a role that is not a name",
      { roles: ["two words"] },
      /settings\.node\.roles is .*; it has to be a list of at most 16/,
    ],
    ["roles that are no list", { roles: "worker" as never }, /settings\.node\.roles is "worker"/],
    ["an empty zone", { zone: "" }, /settings\.node\.zone is ""; it has to be a string of 1 to 64 letters/],
    ["a version with a space", { version: "1 2" }, /settings\.node\.version is "1 2"/],
  ])("a node does not start with %s", async (_, node, message) => {
    const starting = ClusterSystem.start("test", describedAs(node).configure);
    await expect(starting).rejects.toMatchObject({ code: "INVALID_SETTING", message: expect.stringMatching(message) });
  });
});
