import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { checkPackage, createPackageFromTarballData } from "@arethetypeswrong/core";
import { publint } from "publint";
import { formatMessage } from "publint/utils";
import { describe, expect, inject, it } from "vitest";
import { entryPoints, REPOSITORY } from "../../scripts/lib/workspace.ts";
import { Consumer } from "./consumer.ts";
import { filesIn, NEST_APPLICATION, PACKED } from "./packed-packages.ts";

const nodes = inject("nodes");

describe.concurrent.each(PACKED)("$manifest.name, packed", (pkg) => {
  const { manifest } = pkg;
  const files = filesIn(pkg);

  it("contains its built sources, its README and its licence, and no other files", () => {
    expect(files).toEqual(expect.arrayContaining(["LICENSE", "README.md", "package.json"]));
    const unexpected = files.filter(
      (path) => !/^(LICENSE|THIRD-PARTY-LICENSES|README\.md|package\.json)$/.test(path) && !isBuilt(pkg.folder, path),
    );
    expect(unexpected).toEqual([]);
    const [licence, ours] = [join(REPOSITORY, pkg.folder), REPOSITORY].map((at) =>
      readFileSync(join(at, "LICENSE"), "utf8"),
    );
    expect(licence).toBe(ours);
  });

  it("passes publint", async () => {
    const { buffer } = new Uint8Array(readFileSync(pkg.tarball));
    const { messages, pkg: seen } = await publint({ pack: { tarball: buffer }, strict: true });
    expect(messages.map((message) => formatMessage(message, seen, { color: false }))).toEqual([]);
  });

  it("has types that work with every module resolution", async () => {
    const result = await checkPackage(createPackageFromTarballData(readFileSync(pkg.tarball)));
    expect(result).toMatchObject({ types: { kind: "included" }, problems: [] });
  });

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

    const installed = join(consumer.folder, "node_modules", manifest.name);
    const traces = files.filter((path) => readFileSync(join(installed, path), "utf8").includes(REPOSITORY));
    expect(traces, "files that contain the path of the build folder").toEqual([]);

    for (const command of Object.keys(manifest.bin ?? {})) {
      for (const { version, program } of nodes) {
        const usage = await consumer.run(program, join("node_modules/.bin", command), "--help");
        expect(usage, `under ${version}`).toMatch(new RegExp(`usage.*\\b${command}\\b`, "is"));
      }
    }
  });
});

describe("a program of two nodes", () => {
  it("compiles and runs with the packed packages", async () => {
    const cluster = PACKED.filter(({ shortName }) => shortName === "cluster");
    await using consumer = await Consumer.installing(cluster);
    consumer.write("cluster.mts", readFileSync(new URL("programs/cluster.mts", import.meta.url), "utf8"));
    await consumer.typeCheck();
    for (const { version, program } of nodes) {
      const printed = await consumer.run(program, "cluster.mts");
      expect(printed, `under ${version}`).toBe("2 up\nHello, you\n");
    }
  });
});

/** Whether a packed file has a source. The build folder keeps files whose sources were renamed. */
function isBuilt(folder: string, path: string): boolean {
  // What `npm create @rollcall/discovery` copies.
  if (/^(template|lookup-only|with-backend)\//.test(path)) return folder === "packages/create-discovery";
  // The guides, which guides.test.ts checks.
  if (path.startsWith("docs/")) return folder === "packages/cluster";
  // Files for Grafana and Prometheus.
  if (/^(grafana|prometheus)\//.test(path)) return folder === "packages/management";
  // scripts/bundle.ts writes shared code into chunks with a hash in their names.
  if (/^dist\/chunks\/[\w-]+-[0-9A-Z]{8}\.(c?js|js\.map)$/.test(path)) return true;
  const source = /^dist\/(.+?)(\.d\.c?ts|\.c?js|\.js\.map)$/.exec(path)?.[1];
  return source !== undefined && existsSync(join(REPOSITORY, folder, "src", `${source}.ts`));
}
