import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { Consumer } from "./consumer.ts";
import type { NodeVersion } from "./node-versions.ts";
import { PACKED } from "./packed-packages.ts";

/** Defines the tests that run programs with the packed packages under one version of Node.js. */
export function describePackedPrograms({ program: node, version }: NodeVersion): void {
  describe(`under Node.js ${version}`, () => {
    it("a program of two nodes compiles and runs with the packed packages", async () => {
      await using consumer = await Consumer.installing(PACKED.filter(({ shortName }) => shortName === "cluster"));
      consumer.write("cluster.mts", readFileSync(new URL("programs/cluster.mts", import.meta.url), "utf8"));
      await consumer.typeCheck();
      expect(await consumer.run(node, "cluster.mts")).toBe("2 up\nHello, you\n");
    });

    it.each([
      { kind: "bundled", name: "cluster", call: "ClusterSystem.start('a b')", source: "validate-settings.ts" },
      { kind: "compiled", name: "static", call: "staticDiscovery(1)", source: "discovery.ts" },
    ])(
      "--enable-source-maps names the file and the line of a throw in a $kind package",
      async ({ name, call, source }) => {
        const packages = PACKED.filter(({ shortName }) => shortName === name);
        await using consumer = await Consumer.installing(packages);
        // The maps contain exactly the files of the repository.
        const lines = readFileSync(join(REPOSITORY, packages[0]?.folder ?? "", "src", source), "utf8").split("\n");
        const program = `import * as all from "@rollcall/${name}";
        try { await all.${call}; } catch (error) { console.log(error.stack); }`;
        consumer.write("fails.js", program);
        const stack = await consumer.run(node, "--enable-source-maps", "fails.js");
        const frames = [...stack.matchAll(new RegExp(`@rollcall/${name}/src/${source}:(\\d+):`, "g"))];
        const shown = frames.map(([, line]) => lines[Number(line) - 1]);
        expect(shown, stack).toContainEqual(expect.stringMatching(/\bthrow /));
      },
    );
  });
}
