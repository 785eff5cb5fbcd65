/**
 * Bundles each package that every node loads into few files, because loading a module costs more than running it; see
 * docs/decisions/0007-one-file-per-package.md. `tsc -b` writes the types. Also writes the page and the version of
 * `@rollcall/management`, and the thread of `@rollcall/sqlite`, into their code.
 */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build, type Plugin } from "esbuild";
import { BUNDLED } from "./lib/dependency-rules.ts";
import { buildPage, buildSqliteThread } from "./lib/embedded.ts";
import { entryPoints, type Manifest, REPOSITORY, readJson, workspacePackages } from "./lib/workspace.ts";

const PACKAGES: ReadonlySet<string> = new Set(
  ["core", "join", "swim", "membership", "actors", "cluster"].map((name) => `packages/${name}`),
);

for (const pkg of workspacePackages()) {
  if (!PACKAGES.has(pkg.folder)) continue;
  const folder = join(REPOSITORY, pkg.folder);
  // Chunk names contain a hash, so an earlier build leaves files behind.
  rmSync(join(folder, "dist/chunks"), { recursive: true, force: true });
  await build({
    absWorkingDir: folder,
    entryPoints: entryPoints(pkg).map(([, source]) => source),
    outdir: "dist",
    chunkNames: "chunks/[name]-[hash]",
    bundle: true,
    // Makes chunks of what several entries share, and of what `import()` loads.
    splitting: true,
    format: "esm",
    platform: "node",
    target: "node22",
    packages: "external",
    legalComments: "none",
    // Authors of plugins step through core, and a bundle has no comments.
    sourcemap: pkg.folder === "packages/core",
    logLevel: "warning",
    plugins: [bundled()],
  });
}

await buildPage();
await buildSqliteThread();

// In a user's bundle, the manifest beside this module would be the user's own.
const management = join(REPOSITORY, "packages/management");
const { version } = readJson<Manifest>(join(management, "package.json"));
writeFileSync(join(management, "dist/version.js"), `export const ownVersion = () => ${JSON.stringify(version)};\n`);

/** Makes esbuild include the few packages of `BUNDLED`. All others stay external. */
function bundled(): Plugin {
  return {
    name: "bundled dependencies",
    setup({ onResolve }) {
      onResolve({ filter: /^[^.]/ }, ({ path }) => {
        const file = BUNDLED.get(path);
        return file === undefined ? undefined : { path: join(REPOSITORY, "node_modules", path, file) };
      });
    },
  };
}
