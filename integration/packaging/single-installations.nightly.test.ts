import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { entryPoints } from "../../scripts/lib/workspace.ts";
import { Consumer } from "./consumer.ts";
import { nodeVersions } from "./node-versions.ts";
import { NEST_APPLICATION, PACKED } from "./packed-packages.ts";

const nodes = await nodeVersions();

describe.concurrent.each(PACKED)("$manifest.name, packed", (pkg) => {
  const { manifest } = pkg;

  it("type-checks and runs with import and require if no other package is installed", async () => {
    // The further entry points of the module for NestJS have optional peers.
    const peers = PACKED.filter((other) => other.manifest.name in (manifest.peerDependencies ?? {}));
    await using consumer = await (pkg.shortName === "nestjs"
      ? Consumer.installing([pkg, ...peers], {}, NEST_APPLICATION)
      : Consumer.installing([pkg]));
    const specifiers = entryPoints(pkg).map(([specifier]) => specifier);
    consumer.write("imports.mts", specifiers.map((name, i) => `export * as part${i} from "${name}";`).join("\n"));
    consumer.write(
      "requires.cts",
      specifiers.map((name, i) => `export import part${i} = require("${name}");`).join("\n"),
    );
    await consumer.typeCheck();

    const list = (call: string) => `[${specifiers.map((name) => `${call}(${JSON.stringify(name)})`).join(", ")}]`;
    // `require` first: afterwards it could return a module with a top-level `await`, too.
    consumer.write(
      "loads.cjs",
      `const required = ${list("require")};
      Promise.all(${list("import")}).then((imported) => console.log(imported.every((part, i) =>
        Object.keys(part).length > 0 && Object.keys(part).every((name) => part[name] === required[i][name]))));`,
    );
    for (const { version, program } of nodes) {
      expect(await consumer.run(program, "loads.cjs"), `one copy under ${version}`).toBe("true\n");
    }

    for (const command of Object.keys(manifest.bin ?? {})) {
      for (const { version, program } of nodes) {
        const usage = await consumer.run(program, join("node_modules/.bin", command), "--help");
        expect(usage, `under ${version}`).toMatch(new RegExp(`usage.*\\b${command}\\b`, "is"));
      }
    }
  });
});
