import type { ClusterSettings } from "@rollcall/cluster";
import { defineBackend } from "@rollcall/core/backend";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { findAll } from "../../src/findings/find-all.js";
import { pictureFrom } from "../support/picture.js";

/** Forms a cluster of nodes whose backends have these tags. */
async function clusterWith(tags: readonly (string | undefined)[], hasOwnDiscovery = false) {
  await using world = new SimulatedCluster();
  const warnings: string[] = [];
  const warn = (details: object, message: string) => void warnings.push(`${message} ${JSON.stringify(details)}`);
  for (const tag of tags) {
    const open = () => ({ discovery: world.registry.discovery(), selection: { tag, filter: undefined } });
    await world.start({
      configure(settings: ClusterSettings) {
        settings.backend = defineBackend({ name: "tagged", open });
        settings.secret = "a secret of this test only";
        settings.logger = { ...settings.logger, warn };
        if (hasOwnDiscovery) settings.discovery = world.registry.discovery();
      },
    });
  }
  await world.clock.advance(60_000);
  const [first] = world.running;
  expect(first?.cluster.membership.size).toBe(tags.length);
  // `rollcall explain` exits with 1 for each entry of this field.
  expect(first?.cluster.explain().differentSettings).toBeUndefined();
  return { warnings, findings: first === undefined ? [] : findAll(pictureFrom(world, first)) };
}

it("members whose backends have different tags warn once, and the finding is a notice", async () => {
  const { findings, warnings } = await clusterWith(["production", "production", "staging"]);
  expect(warnings).toEqual(
    Array(3).fill(expect.stringMatching(/selects other instances.*Only the name of the system/)),
  );
  for (const warning of warnings) expect(warning).toMatch(/production.*staging|staging.*production/);
  expect(findings).toMatchObject([
    { code: "SETTINGS_DIFFER", severity: "notice", what: expect.stringContaining("tag") },
  ]);
});

it("a tag differs from no tag", async () => {
  expect((await clusterWith(["canary", undefined])).warnings).toEqual(
    Array(2).fill(expect.stringContaining("not set")),
  );
});

it.each([
  ["are the same", ["a", "a"], false],
  ["are not used, because the program has set settings.discovery", ["a", "b"], true],
])("members say nothing of tags that %s", async (_, tags, hasOwnDiscovery) => {
  expect(await clusterWith(tags, hasOwnDiscovery)).toEqual({ warnings: [], findings: [] });
});
