import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { readLockFile } from "../../scripts/lib/install-scripts.ts";
import { sharingVersion } from "../../scripts/lib/version-ranges.ts";
import { entryPoints, filesOf, OTHER_PROJECTS, REPOSITORY, workspacePackages } from "../../scripts/lib/workspace.ts";

const read = (file: string) => readFileSync(join(REPOSITORY, file), "utf8");

it.for([".", ...OTHER_PROJECTS])("the lock file in %s names no registry", (folder) => {
  expect(read(`${folder}/package-lock.json`)).not.toMatch(/"resolved": "https?:/);
});

it.for(["vitest", "@nestjs/common", "@nestjs/core", "@grpc/grpc-js", "socket.io"])(
  "there is one copy of %s",
  (name) => {
    const paths = Object.keys(readLockFile(join(REPOSITORY, "package-lock.json")).packages);
    expect(paths.filter((path) => path.endsWith(`node_modules/${name}`))).toEqual([`node_modules/${name}`]);
  },
);

it("a package that imports the internals of another one shares its version", () => {
  const group = sharingVersion(REPOSITORY);
  const outside = workspacePackages()
    .filter(({ manifest }) => !group.includes(manifest.name))
    .flatMap(({ folder }) => filesOf(REPOSITORY, `${folder}/src/**/*.ts`));
  expect(outside.filter((file) => /"@rollcall\/[^"]+\/internal"/.test(read(file)))).toEqual([]);
});

it("each module of Rollcall that a source loads by a call is an entry point", () => {
  const entries = workspacePackages().flatMap((pkg) => entryPoints(pkg).map(([specifier]) => specifier));
  const loaded = filesOf(REPOSITORY, "{packages,adapters}/*/src/**/*.ts").flatMap((file) =>
    Array.from(read(file).matchAll(/(?:import|\))\("(@rollcall\/[^"]+)"\)/g), ([, specifier = ""]) => specifier),
  );
  expect(loaded).not.toEqual([]);
  expect(loaded.filter((specifier) => !entries.includes(specifier))).toEqual([]);
});

it("only the command installs a cluster of its own, and libraries use the cluster of the program", () => {
  const installing = workspacePackages().filter(({ manifest }) => manifest.dependencies?.["@rollcall/cluster"]);
  expect(installing.map(({ shortName }) => shortName)).toEqual(["cli"]);
});

it("core is no peer dependency, because pnpm and Yarn would then supply the program's core even if it is too old", () => {
  const asPeer = workspacePackages().filter(({ manifest }) => manifest.peerDependencies?.["@rollcall/core"]);
  expect(asPeer.map(({ shortName }) => shortName)).toEqual([]);
});
